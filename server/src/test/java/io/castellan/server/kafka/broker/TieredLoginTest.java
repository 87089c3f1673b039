package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.kafka.tier.RemoteLogManager;
import io.castellan.server.tls.TestKeyStoreGenerator;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The broker's own user may do nothing with the metadata topic; each of its clients has only what
 * it needs.
 */
@Tag("slow")
@Tag("both-modes")
class TieredLoginTest {
  private static final String PREFIX = "rlmm.config.remote.log.metadata.";
  private static final String PLAIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required ";

  @Test
  void metadataClientsUseTheirOwnListenerAndLogins(@TempDir Path dir) throws Exception {
    String keys =
        TestKeyStoreGenerator.make(dir.resolve("keys.p12"), "CN=broker", "ip:127.0.0.1").toString();
    String plain = "127.0.0.1:" + FreePorts.free();
    Map<String, String> config =
        TieredStorageTest.config(Files.createDirectory(dir.resolve("store")));
    config.put("listeners", "PLAINTEXT://" + plain + ",SASL_SSL://127.0.0.1:" + FreePorts.free());
    config.put("ssl.keystore.location", keys);
    config.put("ssl.keystore.password", TestKeyStoreGenerator.PASSWORD);
    config.put("sasl.enabled.mechanisms", "PLAIN");
    config.put(
        "listener.name.sasl_ssl.plain.sasl.jaas.config",
        PLAIN + "user_reader=\"r\" user_writer=\"w\";");
    config.put("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer");
    config.put("allow.everyone.if.no.acl.found", "true");
    config.put("remote.log.metadata.manager.listener.name", "SASL_SSL");
    config.put(PREFIX + "common.client.ssl.truststore.location", keys);
    config.put(PREFIX + "common.client.ssl.truststore.password", TestKeyStoreGenerator.PASSWORD);
    config.put(PREFIX + "common.client.sasl.mechanism", "PLAIN");
    config.put(
        PREFIX + "common.client.sasl.jaas.config", PLAIN + "username=\"reader\" password=\"r\";");
    config.put(PREFIX + "producer.sasl.jaas.config", PLAIN + "username=\"writer\" password=\"w\";");
    Map<String, Object> client = Map.of("bootstrap.servers", plain);
    try (SingleBrokerTestCluster cluster = new SingleBrokerTestCluster(dir, config);
        Admin admin = Admin.create(client);
        var producer =
            new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
      admin
          .createAcls(
              List.of(allow("reader", AclOperation.READ), allow("writer", AclOperation.WRITE)))
          .all()
          .get();
      admin
          .createTopics(
              List.of(
                  new NewTopic("t", 1, (short) 1)
                      .configs(Map.of("remote.storage.enable", "true", "local.retention.ms", "1"))))
          .all()
          .get();
      producer.send(new ProducerRecord<>("t", "value")).get();

      TopicPartition partition = new TopicPartition("t", 0);
      Await.strictly(() ->
          admin
                  .listOffsets(Map.of(partition, OffsetSpec.earliestLocal()))
                  .partitionResult(partition)
                  .get()
                  .offset()
              == 1);
      assertNull(cluster.tieringProblem());
    }

    config.put(PREFIX + "consumer.security.protocol", "SSL");
    String message =
        assertThrows(
                ConfigException.class,
                () -> RemoteLogManager.check(ServerPropertiesParser.of(config)))
            .toString();
    assertTrue(message.contains("the listener SASL_SSL has SASL_SSL"), message);
  }

  private static AclBinding allow(String user, AclOperation operation) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, "__remote_log_metadata", PatternType.LITERAL),
        new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
  }
}
