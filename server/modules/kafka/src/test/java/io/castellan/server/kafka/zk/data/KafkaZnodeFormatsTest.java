package io.castellan.server.kafka.zk.data;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.auth.Principal;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.FeatureRange;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.metadata.TopicAssignment;
import io.castellan.server.kafka.security.DelegationToken;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * Tests the znode formats against data written by Apache Kafka 3.9.2 and by the older releases
 * named.
 */
final class KafkaZnodeFormatsTest {
  private static final KafkaZnodeSchemaVersions V39 = KafkaZnodeSchemaVersions.LATEST;

  @Test
  void encodesBrokerRegistrationLikeApacheKafka() {
    String apacheJson =
        "{\"features\":{},\"listener_security_protocol_map\":{\"PLAINTEXT\":\"PLAINTEXT\"},"
            + "\"endpoints\":[\"PLAINTEXT://127.0.0.1:9092\"],\"rack\":\"r1\",\"jmx_port\":-1,"
            + "\"port\":9092,\"host\":\"127.0.0.1\",\"version\":5,\"timestamp\":\"1795206168179\"}";
    BrokerZnode broker = BrokerZnode.decode(1, bytes(apacheJson));
    assertEquals("r1", broker.rack());
    assertEquals(
        List.of(new BrokerEndpoint("PLAINTEXT", "PLAINTEXT", "127.0.0.1", 9092)),
        broker.endpoints());
    assertEquals(apacheJson, text(broker.encode(V39)));
    assertEquals(
        apacheJson.replace("\"features\":{},", "").replace("\"version\":5", "\"version\":4"),
        text(broker.encode(KafkaZnodeSchemaVersions.of("2.6"))));
  }

  @Test
  void omitsLegacyHostWhenNoListenerIsPlaintext() {
    BrokerZnode broker =
        new BrokerZnode(
            List.of(new BrokerEndpoint("INTERNAL", "SASL_SSL", "::1", 9093)),
            null,
            9999,
            5,
            Map.of(),
            true,
            2);
    assertEquals(
        "{\"features\":{},\"listener_security_protocol_map\":{\"INTERNAL\":\"SASL_SSL\"},"
            + "\"endpoints\":[\"INTERNAL://[::1]:9093\"],\"jmx_port\":9999,\"port\":-1,"
            + "\"host\":null,\"version\":5,\"timestamp\":\"5\",\"may_lack_records\":1,"
            + "\"min_insync_replicas\":2}",
        text(broker.encode(V39)));
    assertEquals(broker, BrokerZnode.decode(1, broker.encode(V39)));
  }

  @Test
  void decodesBrokerRegistrationsOfEveryVersion() {
    BrokerZnode v1 =
        BrokerZnode.decode(
            1,
            bytes(
                "{\"version\":1,\"host\":\"h\",\"port\":9092,\"jmx_port\":-1,"
                    + "\"timestamp\":\"2233345666\"}"));
    assertEquals(List.of(new BrokerEndpoint("PLAINTEXT", "PLAINTEXT", "h", 9092)), v1.endpoints());
    BrokerZnode v2 =
        BrokerZnode.decode(
            1,
            bytes(
                "{\"version\":2,\"host\":\"h\",\"port\":9092,\"jmx_port\":9999,"
                    + "\"timestamp\":\"2233345666\",\"endpoints\":[\"PLAINTEXT://h:9092\","
                    + "\"SSL://h:9093\"]}"));
    assertEquals(new BrokerEndpoint("SSL", "SSL", "h", 9093), v2.endpoints().get(1));
    BrokerZnode later =
        BrokerZnode.decode(
            1,
            bytes(
                "{\"version\":7,\"endpoints\":[\"A://h:1\"],\"novelty\":{\"x\":[1,{}]},"
                    + "\"features\":{\"f\":{\"min_version\":1,\"max_version\":3}}}"));
    assertEquals(Map.of("f", new FeatureRange(1, 3)), later.features());
    assertThrows(
        MalformedKafkaZnodeException.class, () -> BrokerZnode.decode(1, bytes("{\"version\":0}")));
  }

  @Test
  void encodesTopicLikeApacheKafka() {
    String apacheJson =
        "{\"partitions\":{\"0\":[1,2],\"1\":[2,1]},\"topic_id\":\"XUo1m4xNSOWSw1kmZuIfKw\","
            + "\"adding_replicas\":{},\"removing_replicas\":{},\"version\":3}";
    TopicAssignment topic = TopicZnode.decode("t", bytes(apacheJson));
    assertEquals(Uuid.parse("XUo1m4xNSOWSw1kmZuIfKw"), topic.topicId());
    assertEquals(List.of(2, 1), requireNonNull(topic.partitions().get(1)).replicas());
    assertEquals(apacheJson, text(TopicZnode.encode(topic)));
    assertEquals(
        apacheJson.replace("\"topic_id\":\"XUo1m4xNSOWSw1kmZuIfKw\",", ""),
        text(TopicZnode.encode(new TopicAssignment(topic.partitions(), null))));
  }

  @Test
  void decodesVersion1TopicsAndOngoingReassignments() {
    TopicAssignment v1 =
        TopicZnode.decode("t", bytes("{\"version\":1,\"partitions\":{\"1\":[0],\"0\":[0]}}"));
    assertNull(v1.topicId());
    assertEquals(List.of(0, 1), List.copyOf(v1.partitions().keySet()));
    assertFalse(requireNonNull(v1.partitions().get(0)).isBeingReassigned());
    String reassigning =
        "{\"partitions\":{\"0\":[3,1,2]},\"adding_replicas\":{\"0\":[3]},"
            + "\"removing_replicas\":{\"0\":[2]},\"version\":3}";
    TopicAssignment v3 = TopicZnode.decode("t", bytes(reassigning));
    assertEquals(
        new ReplicaAssignment(List.of(3, 1, 2), List.of(3), List.of(2)), v3.partitions().get(0));
    assertEquals(reassigning, text(TopicZnode.encode(v3)));
  }

  @Test
  void encodesPartitionStateLikeApacheKafka() {
    String apacheJson =
        "{\"controller_epoch\":1,\"leader\":2,\"version\":1,\"leader_epoch\":0,\"isr\":[2,1]}";
    PartitionState state = PartitionStateZnode.decode("t", 0, bytes(apacheJson));
    assertEquals(new PartitionState(1, 2, 0, List.of(2, 1), false), state);
    assertEquals(apacheJson, text(PartitionStateZnode.encode(state, V39)));
    assertEquals("/brokers/topics/t/partitions/3/state", PartitionStateZnode.path("t", 3));
    PartitionState recovering = new PartitionState(1, 2, 5, List.of(2), true);
    assertEquals(
        recovering,
        PartitionStateZnode.decode("t", 0, PartitionStateZnode.encode(recovering, V39)));
    assertFalse(
        PartitionStateZnode.decode(
                "t", 0, PartitionStateZnode.encode(recovering, KafkaZnodeSchemaVersions.of("3.1")))
            .recovering());
    PartitionState withElr = state.withIsr(List.of(2)).withEligible(List.of(1, 3));
    assertEquals(
        apacheJson.replace("[2,1]}", "[2],\"eligible_leader_replicas\":[1,3]}"),
        text(PartitionStateZnode.encode(withElr, V39)));
    assertEquals(
        withElr, PartitionStateZnode.decode("t", 0, PartitionStateZnode.encode(withElr, V39)));
  }

  @Test
  void encodesControllerAndEpochLikeApacheKafka() {
    assertEquals(
        "{\"version\":2,\"brokerid\":1,\"timestamp\":\"1795206168520\","
            + "\"kraftControllerEpoch\":-1}",
        text(new ControllerZnode(1, 1795206168520L, -1).encode()));
    assertEquals(
        new ControllerZnode(1, 1795206168520L, -1),
        ControllerZnode.decode(
            bytes("{\"version\":1,\"brokerid\":1,\"timestamp\":\"1795206168520\"}")));
    assertEquals("12", text(ControllerEpochZnode.encode(12)));
    assertEquals(12, ControllerEpochZnode.decode(bytes("12")));
    assertThrows(MalformedKafkaZnodeException.class, () -> ControllerEpochZnode.decode(null));
  }

  @Test
  void encodesClusterIdAndFeaturesLikeApacheKafka() {
    assertEquals(
        "{\"version\":\"1\",\"id\":\"kyB5lxIgSUCAbgUONs96Cg\"}",
        text(ClusterIdZnode.encode("kyB5lxIgSUCAbgUONs96Cg")));
    assertEquals("x", ClusterIdZnode.decode(ClusterIdZnode.encode("x")));
    FeatureZnode none = new FeatureZnode(true, Map.of());
    assertEquals("{\"features\":{},\"version\":2,\"status\":1}", text(none.encode(V39)));
    assertEquals(
        "{\"features\":{},\"version\":1,\"status\":1}",
        text(none.encode(KafkaZnodeSchemaVersions.of("2.7"))));
    FeatureZnode old =
        FeatureZnode.decode(
            bytes(
                "{\"features\":{\"f\":{\"min_version_level\":1,\"max_version_level\":3}},"
                    + "\"version\":1,\"status\":1}"));
    assertEquals(new FeatureZnode(true, Map.of("f", 3)), old);
  }

  @Test
  void allocatesConsecutiveProducerIdBlocks() {
    ProducerIdBlockZnode first = ProducerIdBlockZnode.next(ProducerIdBlockZnode.decode(null), 1);
    assertEquals(
        "{\"version\":1,\"broker\":1,\"block_start\":\"0\",\"block_end\":\"999\"}",
        text(first.encode()));
    ProducerIdBlockZnode second =
        ProducerIdBlockZnode.next(ProducerIdBlockZnode.decode(first.encode()), 2);
    assertEquals(new ProducerIdBlockZnode(2, 1000, 1999), second);
    assertThrows(
        ArithmeticException.class,
        () -> ProducerIdBlockZnode.next(new ProducerIdBlockZnode(1, 0, Long.MAX_VALUE - 1), 1));
  }

  @Test
  void roundTripsElectionReassignmentAndLogDirEventZnodes() {
    String election = "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0}]}";
    List<TopicPartition> partitions = PartitionListZnodeFormat.decode("/x", bytes(election));
    assertEquals(List.of(new TopicPartition("t", 0)), partitions);
    assertEquals(election, text(PartitionListZnodeFormat.encode(partitions)));
    String reassignments =
        "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[1,2]}]}";
    assertEquals(reassignments, text(ReassignmentZnode.decode(bytes(reassignments)).encode()));
    String event = "{\"version\":1,\"broker\":1,\"event\":1}";
    assertEquals(event, text(LogDirEventZnode.encode(1)));
    assertEquals(1, LogDirEventZnode.decode("/x", bytes(event)));
  }

  @Test
  void roundTripsEntityConfig() {
    Map<String, String> config = new LinkedHashMap<>();
    config.put("cleanup.policy", "compact");
    config.put("segment.bytes", "104857600");
    String apacheJson =
        "{\"version\":1,\"config\":{\"cleanup.policy\":\"compact\","
            + "\"segment.bytes\":\"104857600\"}}";
    assertEquals(apacheJson, text(EntityConfigZnode.encode(config)));
    assertEquals(config, EntityConfigZnode.decode("/x", bytes(apacheJson)));
    assertTrue(EntityConfigZnode.decode("/x", null).isEmpty());
    assertEquals("/config/brokers/<default>", EntityConfigZnode.path(ConfigEntity.ALL_BROKERS));
  }

  @Test
  void decodesConfigChangeNotificationsOfEveryVersion() {
    assertEquals(
        "{\"version\":2,\"entity_path\":\"topics/t\"}",
        text(ConfigChangeNotificationZnode.encode("topics/t")));
    Map<String, String> expected = new TreeMap<>();
    expected.put("\"t\"", "topics/t");
    expected.put("{\"version\":1,\"entity_type\":\"clients\",\"entity_name\":\"c\"}", "clients/c");
    expected.put(
        "{\"version\":2,\"entity_path\":\"users/a%20b/clients/c1\"}", "users/a%20b/clients/c1");
    expected.forEach((data, entity) ->
        assertEquals(entity, ConfigChangeNotificationZnode.decode("/x", bytes(data))));
    for (String garbage : Set.of("", "{", "[]", "17", "{\"version\":3}")) {
      assertNull(ConfigChangeNotificationZnode.decode("/x", bytes(garbage)), garbage);
    }
    assertEquals(12, ConfigChangeNotificationZnode.sequence("config_change_0000000012"));
    assertEquals(-1, ConfigChangeNotificationZnode.sequence("other"));
  }

  @Test
  void encodesDelegationTokenLikeApacheKafka() {
    String apacheJson =
        "{\"version\":3,\"owner\":\"User%3Aadmin\",\"tokenRequester\":\"User%3Aadmin\","
            + "\"renewers\":[\"User%3Abob\"],\"issueTimestamp\":1795206384768,"
            + "\"maxTimestamp\":1795811184768,\"expiryTimestamp\":1795292784768,"
            + "\"tokenId\":\"acZleshkSeK4NkMvJwVIRA\"}";
    String path = DelegationTokenZnode.path("acZleshkSeK4NkMvJwVIRA");
    DelegationToken token = DelegationTokenZnode.decode(path, bytes(apacheJson));
    assertEquals(new Principal("User", "admin"), token.owner());
    assertEquals(List.of(new Principal("User", "bob")), token.renewers());
    assertEquals(1795292784768L, token.expiryMs());
    assertEquals(apacheJson, text(DelegationTokenZnode.encode(token)));
    String older = apacheJson.replace("\"tokenRequester\":\"User%3Aadmin\",", "");
    assertEquals(token, DelegationTokenZnode.decode(path, bytes(older)));
  }

  @Test
  void parseErrorNamesTheZnode() {
    for (String bad :
        List.of(
            "",
            "{",
            "[]",
            "{\"partitions\":1}",
            "{\"partitions\":{\"a\":[1]}}",
            "{\"partitions\":{\"0\":[]}}")) {
      MalformedKafkaZnodeException e =
          assertThrows(
              MalformedKafkaZnodeException.class, () -> TopicZnode.decode("t", bytes(bad)), bad);
      assertTrue(
          requireNonNull(e.getMessage()).startsWith("Invalid znode /brokers/topics/t ("), bad);
    }
  }

  /**
   * Any exception other than {@link MalformedKafkaZnodeException} would stop the lane that reads
   * the znode, and with it the broker.
   */
  @Test
  void corruptDataThrowsOnlyMalformedKafkaZnodeException() {
    Map<String, Consumer<byte[]>> readers = new TreeMap<>();
    readers.put(
        "{\"version\":3,\"partitions\":{\"0\":[3,1]},\"topic_id\":\"XUo1m4xNSOWSw1kmZuIfKw\"}",
        data -> TopicZnode.decode("t", data));
    readers.put(
        "{\"controller_epoch\":1,\"leader\":2,\"version\":1,\"leader_epoch\":0,\"isr\":[2]}",
        data -> PartitionStateZnode.decode("t", 0, data));
    readers.put(
        "{\"listener_security_protocol_map\":{\"A\":\"SSL\"},\"endpoints\":[\"A://[::1]:9092\"],"
            + "\"features\":{\"f\":{\"min_version\":1}},\"timestamp\":\"1\",\"version\":5}",
        data -> BrokerZnode.decode(1, data));
    readers.put("{\"version\":2,\"brokerid\":1,\"timestamp\":\"17\"}", ControllerZnode::decode);
    readers.put("42", ControllerEpochZnode::decode);
    readers.put("{\"version\":\"1\",\"id\":\"x\"}", ClusterIdZnode::decode);
    readers.put(
        "{\"features\":{\"f\":{\"max_version_level\":3}},\"version\":1}", FeatureZnode::decode);
    readers.put(
        "{\"broker\":1,\"block_start\":\"0\",\"block_end\":\"9\"}", ProducerIdBlockZnode::decode);
    readers.put(
        "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[1]}]}",
        ReassignmentZnode::decode);
    readers.put(
        "{\"partitions\":[{\"topic\":\"t\",\"partition\":0}]}",
        data -> PartitionListZnodeFormat.decode("/x", data));
    readers.put("{\"version\":1,\"broker\":1}", data -> LogDirEventZnode.decode("/x", data));
    readers.put("{\"config\":{\"a\":\"b\"}}", data -> EntityConfigZnode.decode("/x", data));
    readers.put(
        "{\"entity_path\":\"topics/t\"}", data -> ConfigChangeNotificationZnode.decode("/x", data));
    Random random = new Random(1);
    readers.forEach((good, reader) -> {
      reader.accept(bytes(good));
      for (int i = 0; i < 2_000; i++) {
        byte[] bad = corrupt(good, random);
        try {
          reader.accept(bad);
        } catch (MalformedKafkaZnodeException expected) {
          assertTrue(
              requireNonNull(expected.getMessage()).startsWith("Invalid znode /"), text(bad));
        } catch (RuntimeException other) {
          throw new AssertionError(text(bad), other);
        }
      }
    });
  }

  private static byte[] corrupt(String good, Random random) {
    List<String> pieces =
        List.of("", "-1", "99999999999", "1e99", "null", "[]", "{", "\"", "\0\0\0");
    int from = random.nextInt(good.length());
    int until = Math.min(good.length(), from + random.nextInt(4));
    byte[] bad =
        bytes(
            good.substring(0, from)
                + pieces.get(random.nextInt(pieces.size()))
                + good.substring(random.nextInt(9) == 0 ? good.length() : until));
    if (bad.length > 0 && random.nextInt(5) == 0) {
      bad[random.nextInt(bad.length)] = (byte) random.nextInt();
    }
    return bad;
  }

  @Test
  void derivesZnodeFormatsFromInterBrokerProtocolVersion() {
    assertEquals(
        new KafkaZnodeSchemaVersions(4, false, 0, false), KafkaZnodeSchemaVersions.of("2.6-IV0"));
    assertEquals(
        new KafkaZnodeSchemaVersions(4, false, 0, false), KafkaZnodeSchemaVersions.of("0.10.2"));
    assertEquals(
        new KafkaZnodeSchemaVersions(5, false, 1, false), KafkaZnodeSchemaVersions.of("2.7"));
    assertEquals(
        new KafkaZnodeSchemaVersions(5, true, 1, false), KafkaZnodeSchemaVersions.of("2.8-IV1"));
    assertEquals(
        new KafkaZnodeSchemaVersions(5, true, 2, true), KafkaZnodeSchemaVersions.of("3.9-IV0"));
    assertThrows(IllegalArgumentException.class, () -> KafkaZnodeSchemaVersions.of("latest"));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }

  @Test
  void configPathsEncodeNames() {
    Map.of(
            "users/<default>",
            ConfigEntity.user(ConfigEntity.DEFAULT),
            "users/%3Cdefault%3E",
            ConfigEntity.user("<default>"),
            "users/a%2Fclients%2Fb",
            ConfigEntity.user("a/clients/b"),
            "users/%2A%20%2B%25/clients/<default>",
            new ConfigEntity(ConfigEntity.Type.USER, "* +%", ConfigEntity.DEFAULT),
            "ips/%3A%3A1",
            ConfigEntity.Type.IP.named("::1"),
            "groups/<default>",
            ConfigEntity.Type.GROUP.named("<default>"),
            "brokers/<default>",
            ConfigEntity.ALL_BROKERS)
        .forEach((path, entity) -> {
          assertEquals(path, ConfigPaths.of(entity));
          assertEquals(entity, ConfigPaths.parse(path));
        });
    List.of("topics", "brokers/", "users/a/b", "other/a")
        .forEach(path -> assertNull(ConfigPaths.parseOrNull(path)));
  }
}
