package main

import (
	"context"
	"fmt"
	"log"
	"strconv"
	"strings"
	"time"

	"github.com/Shopify/sarama"
)

var codecs = map[string]sarama.CompressionCodec{
	"none":   sarama.CompressionNone,
	"gzip":   sarama.CompressionGZIP,
	"snappy": sarama.CompressionSnappy,
	"lz4":    sarama.CompressionLZ4,
	"zstd":   sarama.CompressionZSTD,
}

// Sarama sends the requests that a broker of VERSION has.
// Arguments: VERSION BOOTSTRAP TOPIC GROUP COUNT CODEC...
func saramaRoundTrip(args []string) {
	version, err := sarama.ParseKafkaVersion(args[0])
	check(err)
	brokers, topic, group := []string{args[1]}, args[2], args[3]
	count, err := strconv.Atoi(args[4])
	check(err)
	if version.IsAtLeast(sarama.V1_0_0_0) {
		createTopic(brokers, topic, version)
	}
	for _, codec := range args[5:] {
		produce(brokers, topic, version, codec, count)
	}
	total := count * len(args[5:])
	if version.IsAtLeast(sarama.V0_10_2_0) {
		consumeInGroup(brokers, topic, group, version, total)
	} else {
		consume(brokers, topic, group, version, total)
	}
	checkCommitted(brokers, topic, group, version, int64(total))
}

func config(version sarama.KafkaVersion) *sarama.Config {
	config := sarama.NewConfig()
	config.ClientID = "sarama"
	config.Version = version
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Metadata.Retry.Max = 100 // a busy broker may take longer to create a topic than it waits by itself
	config.Admin.Timeout = 30 * time.Second
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	return config
}

func createTopic(brokers []string, topic string, version sarama.KafkaVersion) {
	admin, err := sarama.NewClusterAdmin(brokers, config(version))
	check(err)
	retention := "86400000"
	check(admin.CreateTopic(topic, &sarama.TopicDetail{
		NumPartitions:     1,
		ReplicationFactor: 1,
		ConfigEntries:     map[string]*string{"retention.ms": &retention},
	}, false))
	entries, err := admin.DescribeConfig(sarama.ConfigResource{
		Type: sarama.TopicResource, Name: topic, ConfigNames: []string{"retention.ms"},
	})
	check(err)
	if len(entries) != 1 || entries[0].Value != retention {
		log.Fatalf("configuration of %s: %v", topic, entries)
	}
	topics, err := admin.ListTopics()
	check(err)
	if _, found := topics[topic]; !found {
		log.Fatalf("%s is not listed: %v", topic, topics)
	}
	check(admin.Close())
}

func produce(brokers []string, topic string, version sarama.KafkaVersion, codec string, count int) {
	config := config(version)
	config.Producer.Compression = codecs[codec]
	if version.IsAtLeast(sarama.V0_11_0_0) {
		config.Producer.Idempotent = true
		config.Net.MaxOpenRequests = 1
	}
	producer, err := sarama.NewSyncProducer(brokers, config)
	check(err)
	var messages []*sarama.ProducerMessage
	for i := 0; i < count; i++ {
		message := &sarama.ProducerMessage{
			Topic: topic,
			Key:   sarama.ByteEncoder(recordKey(codec, i)),
			Value: sarama.ByteEncoder(recordValue(codec, i)),
		}
		if version.IsAtLeast(sarama.V0_11_0_0) {
			message.Headers = []sarama.RecordHeader{{Key: []byte("from"), Value: []byte(topic)}}
		}
		messages = append(messages, message)
	}
	if err := producer.SendMessages(messages); err != nil {
		log.Fatal(err.(sarama.ProducerErrors)[0].Err)
	}
	check(producer.Close())
}

func show(message *sarama.ConsumerMessage) {
	var headers []string
	for _, header := range message.Headers {
		headers = append(headers, string(header.Key)+"="+string(header.Value))
	}
	fmt.Printf("%s|%s|%s\n", message.Key, message.Value, strings.Join(headers, ","))
}

// A member of a group that ends when it has read enough.
type member struct {
	left int
	done context.CancelFunc
}

func (m *member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (m *member) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (m *member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		show(message)
		session.MarkMessage(message, "read")
		m.left--
		if m.left == 0 {
			m.done()
		}
	}
	return nil
}

func consumeInGroup(brokers []string, topic string, group string, version sarama.KafkaVersion, total int) {
	consumer, err := sarama.NewConsumerGroup(brokers, group, config(version))
	check(err)
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	reader := &member{left: total, done: cancel}
	for ctx.Err() == nil {
		check(consumer.Consume(ctx, []string{topic}, reader))
	}
	check(consumer.Close())
	if reader.left != 0 {
		log.Fatalf("%d messages missing", reader.left)
	}
}

// As before there were groups: one partition, and offsets that are committed beside it.
func consume(brokers []string, topic string, group string, version sarama.KafkaVersion, total int) {
	client, err := sarama.NewClient(brokers, config(version))
	check(err)
	consumer, err := sarama.NewConsumerFromClient(client)
	check(err)
	offsets, err := sarama.NewOffsetManagerFromClient(group, client)
	check(err)
	managed, err := offsets.ManagePartition(topic, 0)
	check(err)
	partition, err := consumer.ConsumePartition(topic, 0, sarama.OffsetOldest)
	check(err)
	for i := 0; i < total; i++ {
		select {
		case message := <-partition.Messages():
			show(message)
			managed.MarkOffset(message.Offset+1, "read")
		case <-time.After(30 * time.Second):
			log.Fatalf("%d messages missing", total-i)
		}
	}
	check(partition.Close())
	check(managed.Close())
	check(offsets.Close())
	check(consumer.Close())
	check(client.Close())
}

func checkCommitted(brokers []string, topic string, group string, version sarama.KafkaVersion, expected int64) {
	client, err := sarama.NewClient(brokers, config(version))
	check(err)
	offsets, err := sarama.NewOffsetManagerFromClient(group, client)
	check(err)
	managed, err := offsets.ManagePartition(topic, 0)
	check(err)
	if next, metadata := managed.NextOffset(); next != expected || metadata != "read" {
		log.Fatalf("committed: %d %s (expected: %d)", next, metadata, expected)
	}
	check(managed.Close())
	check(offsets.Close())
	end, err := client.GetOffset(topic, 0, sarama.OffsetNewest)
	check(err)
	if end != expected {
		log.Fatalf("end: %d (expected: %d)", end, expected)
	}
	if version.IsAtLeast(sarama.V0_9_0_0) {
		coordinator, err := client.Coordinator(group)
		check(err)
		groups, err := coordinator.DescribeGroups(&sarama.DescribeGroupsRequest{Groups: []string{group}})
		check(err)
		if len(groups.Groups) != 1 || groups.Groups[0].State != "Empty" {
			log.Fatalf("groups: %v", groups.Groups)
		}
	}
	check(client.Close())
}
