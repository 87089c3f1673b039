package main

import (
	"context"
	"fmt"
	"log"
	"strconv"
	"time"

	kafka "github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/gzip"
	"github.com/segmentio/kafka-go/lz4"
	"github.com/segmentio/kafka-go/snappy"
)

var kafkaGoCodecs = map[string]kafka.CompressionCodec{
	"none":   nil,
	"gzip":   gzip.NewCompressionCodec(),
	"snappy": snappy.NewCompressionCodec(),
	"lz4":    lz4.NewCompressionCodec(),
}

// Arguments: BOOTSTRAP TOPIC GROUP COUNT CODEC...
func kafkaGoRoundTrip(args []string) {
	broker, topic, group, count, codecs := args[0], args[1], args[2], must(strconv.Atoi(args[3])), args[4:]
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Second)
	defer cancel()

	admin := must(kafka.Dial("tcp", broker))
	check(admin.SetDeadline(time.Now().Add(50 * time.Second)))
	for _, name := range []string{topic, topic + "-deleted"} {
		check(admin.CreateTopics(kafka.TopicConfig{Topic: name, NumPartitions: 1, ReplicationFactor: 1}))
	}
	check(admin.DeleteTopics(topic + "-deleted"))
	expect(kafka.UnknownTopicOrPartition, admin.DeleteTopics(topic+"-missing"))
	expect(1, len(must(admin.ReadPartitions(topic))))

	for _, codec := range codecs {
		writer := kafka.NewWriter(kafka.WriterConfig{
			Brokers: []string{broker}, Topic: topic, BatchSize: count, CompressionCodec: kafkaGoCodecs[codec],
		})
		var messages []kafka.Message
		for i := 0; i < count; i++ {
			messages = append(messages, kafka.Message{Key: recordKey(codec, i), Value: recordValue(codec, i)})
		}
		check(writer.WriteMessages(ctx, messages...))
		check(writer.Close())
	}
	total := count * len(codecs)
	leader := must(kafka.DialLeader(ctx, "tcp", broker, topic, 0))
	expect(0, must(leader.ReadFirstOffset()))
	expect(total, must(leader.ReadLastOffset()))

	// The second reader resumes at the first one's commit, within a compressed batch.
	for _, share := range []int{total - 2, 2} {
		reader := groupReader(broker, topic, group)
		for i := 0; i < share; i++ {
			message := must(reader.ReadMessage(ctx))
			fmt.Printf("%s|%s|\n", message.Key, message.Value)
		}
		check(reader.Close())
	}
}

func groupReader(broker string, topic string, group string) *kafka.Reader {
	return kafka.NewReader(kafka.ReaderConfig{
		Brokers: []string{broker}, Topic: topic, GroupID: group, MinBytes: 1, MaxBytes: 1 << 20,
		MaxWait: time.Second, HeartbeatInterval: 200 * time.Millisecond, ErrorLogger: log.Default(),
	})
}
