package main

import (
	"context"
	"fmt"
	"log"
	"sort"
	"time"

	"github.com/Shopify/sarama"
)

// A record, and the library that read it.
type delivery struct{ library, value string }

type forwarder chan<- delivery

func (forwarder) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (forwarder) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (f forwarder) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		session.MarkMessage(message, "")
		f <- delivery{"sarama", string(message.Value)}
	}
	return nil
}

// Sarama reads two partitions, shares them with kafka-go, and leaves. Each record must be read once.
// Arguments: BOOTSTRAP
func rebalance(brokers []string) {
	const topic, group = "go-rebalance", "go-rebalance"
	config := config(sarama.V2_1_0_0)
	config.Consumer.Group.Heartbeat.Interval = 200 * time.Millisecond
	config.Consumer.Offsets.CommitInterval = 100 * time.Millisecond
	admin := must(sarama.NewClusterAdmin(brokers, config))
	check(admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: 2, ReplicationFactor: 1}, false))
	producer := must(sarama.NewSyncProducer(brokers, config))
	deliveries := make(chan delivery, 100)

	round := func(number int, members int, readers ...string) {
		await(fmt.Sprint("Stable", members), func() any {
			description := must(admin.DescribeConsumerGroups([]string{group}))[0]
			return fmt.Sprint(description.State, len(description.Members))
		})
		var libraries []string
		for partition := int32(0); partition < 2; partition++ {
			value := sarama.StringEncoder(fmt.Sprint(number, partition))
			check(producer.SendMessages([]*sarama.ProducerMessage{{Topic: topic, Partition: partition, Value: value}}))
			await(true, func() any { return len(deliveries) > 0 })
			read := <-deliveries
			expect(value, read.value)
			libraries = append(libraries, read.library)
			await(number, func() any {
				offsets := must(admin.ListConsumerGroupOffsets(group, map[string][]int32{topic: {partition}}))
				return offsets.GetBlock(topic, partition).Offset
			})
		}
		sort.Strings(libraries)
		expect(readers, libraries)
	}

	ctx, leave := context.WithCancel(context.Background())
	go func() {
		consumer := must(sarama.NewConsumerGroup(brokers, group, config))
		for ctx.Err() == nil {
			if err := consumer.Consume(ctx, []string{topic}, forwarder(deliveries)); err != nil {
				log.Print(err)
			}
		}
		check(consumer.Close())
	}()
	round(1, 1, "sarama", "sarama")

	go func() {
		reader := groupReader(brokers[0], topic, group)
		for {
			deliveries <- delivery{"kafka-go", string(must(reader.ReadMessage(context.Background())).Value)}
		}
	}()
	round(2, 2, "kafka-go", "sarama")

	leave()
	round(3, 1, "kafka-go", "kafka-go")
	expect("consumer", must(admin.ListConsumerGroups())[group])
}
