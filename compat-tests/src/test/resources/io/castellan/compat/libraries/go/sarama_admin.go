package main

import (
	"github.com/Shopify/sarama"
	"github.com/xdg-go/scram"
)

type scramClient struct{ *scram.ClientConversation }

func (c *scramClient) Begin(user, password, authorizationID string) error {
	c.ClientConversation = must(scram.SHA256.NewClient(user, password, authorizationID)).NewConversation()
	return nil
}

func login(user string, password string) *sarama.Config {
	config := config(sarama.V2_1_0_0)
	config.Net.SASL.Enable = true
	config.Net.SASL.Mechanism = sarama.SASLTypeSCRAMSHA256
	config.Net.SASL.User, config.Net.SASL.Password = user, password
	config.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{} }
	return config
}

// The super user "admin" manages a topic, and the right of the user "app" to write to it.
// Arguments: BOOTSTRAP
func saramaAdmin(brokers []string) {
	const topic = "managed"
	refused := sarama.NewBroker(brokers[0])
	check(refused.Open(login("admin", "guess")))
	_, err := refused.Connected()
	expect(sarama.ErrSASLAuthenticationFailed, err)

	admin := must(sarama.NewClusterAdmin(brokers, login("admin", "secret")))
	client := must(sarama.NewClient(brokers, login("admin", "secret")))
	detail := &sarama.TopicDetail{NumPartitions: 1, ReplicationFactor: 1}
	check(admin.CreateTopic(topic, detail, false))
	expect(sarama.ErrTopicAlreadyExists, admin.CreateTopic(topic, detail, false).(*sarama.TopicError).Err)
	check(admin.CreatePartitions(topic, 2, nil, false))
	await(2, func() any { return len(must(admin.DescribeTopics([]string{topic}))[0].Partitions) })
	retention := "3600000"
	check(admin.AlterConfig(sarama.TopicResource, topic, map[string]*string{"retention.ms": &retention}, false))
	key := sarama.ConfigResource{Type: sarama.TopicResource, Name: topic, ConfigNames: []string{"retention.ms"}}
	await(retention, func() any { return must(admin.DescribeConfig(key))[0].Value })

	resource := sarama.Resource{ResourceType: sarama.AclResourceTopic, ResourceName: topic}
	write := sarama.Acl{
		Principal: "User:app", Host: "*", Operation: sarama.AclOperationWrite, PermissionType: sarama.AclPermissionAllow,
	}
	all := sarama.AclFilter{
		ResourceType: sarama.AclResourceAny, ResourcePatternTypeFilter: sarama.AclPatternAny,
		Operation: sarama.AclOperationAny, PermissionType: sarama.AclPermissionAny,
	}
	check(admin.CreateACL(resource, write))
	await(1, func() any { return len(must(admin.ListAcls(all))) })
	producer := must(sarama.NewSyncProducer(brokers, login("app", "secret")))
	send := func() any {
		_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder("v")})
		return err
	}
	expect(nil, send())
	expect(write, must(admin.DeleteACL(all, false))[0].Acl)
	await(sarama.ErrTopicAuthorizationFailed, send)

	check(admin.DeleteRecords(topic, map[int32]int64{0: 1}))
	expect(1, must(client.GetOffset(topic, 0, sarama.OffsetOldest)))
	check(admin.DeleteTopic(topic))
	await(0, func() any { return len(must(admin.DescribeTopics(nil))) })
}
