package io.castellan.server.kafka.kraft.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AssignReplicasToDirs;
import io.castellan.kafka.protocol.metadata.ClearElrRecord;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.auth.Principal;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.core.ElectionType;
import io.castellan.server.kafka.kraft.image.DirectoryIds;
import io.castellan.server.kafka.kraft.image.ImageRecords;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.kraft.image.MetadataReplay;
import io.castellan.server.kafka.kraft.image.Registrations;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.security.DelegationToken;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.txn.core.ProducerIdBlock;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.image.writer.ImageWriterOptions;
import org.apache.kafka.image.writer.RecordListWriter;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Drives the controller with seeded events at every {@code metadata.version}. Apache Kafka's
 * classes must replay its log to the state that its snapshot has, and it must load their snapshot
 * of that.
 */
@Tag("slow")
class ControllerSimulationTest {
  private static final int BROKERS = 5;
  private static final int STEPS = Integer.getInteger("castellan.steps", 250);
  private static final List<String> TOPICS = List.of("a", "b", "c");
  private static final List<String> QUOTA_PATHS =
      List.of("users/<default>", "users/a%2Fb", "users/a%2Fb/clients/<default>", "clients/app");

  private final Random random = new Random();

  @ParameterizedTest
  @EnumSource(MetadataVersion.class)
  void apacheKafkaReadsTheLogAndTheSnapshot(MetadataVersion version) {
    random.setSeed(Long.getLong("castellan.seed", 0) + version.level());
    ControllerFixture controller = new ControllerFixture(version);
    IntStream.range(0, BROKERS).forEach(id -> controller.start(id, false));
    for (int step = 0; step < STEPS; step++) {
      MetadataImage before = controller.image();
      switch (random.nextInt(5)) {
        case 0, 1 -> changeBroker(controller, random.nextInt(BROKERS));
        case 2, 3 -> changeTopic(controller, pick(TOPICS));
        default -> changeSecurity(controller);
      }
      TOPICS.forEach(topic -> check(before, controller.image(), topic));
    }

    if (version.hasElr()) {
      controller.writer.append(List.of(new ClearElrRecord("")));
      controller.commit();
    }
    var replayed = apacheImage(controller.log);
    List<byte[]> apacheSnapshot = snapshotOf(replayed);
    MetadataReplay loaded = new MetadataReplay(ControllerFixture.CLUSTER);
    loaded.loadSnapshot(1, apacheSnapshot.iterator());
    assertSameRecords(apacheSnapshot, snapshotOf(apacheImage(snapshotOf(controller.image()))));
    assertSameRecords(apacheSnapshot, snapshotOf(apacheImage(snapshotOf(loaded.image()))));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private List<Integer> someBrokers() {
    List<Integer> ids = new ArrayList<>(IntStream.range(0, BROKERS).boxed().toList());
    Collections.shuffle(ids, random);
    return ids.subList(0, 1 + random.nextInt(3));
  }

  private void changeBroker(ControllerFixture controller, int id) {
    switch (random.nextInt(10)) {
      case 0, 1 -> controller.fence(id);
      case 2 -> controller.heartbeat(id, true, List.of());
      case 3 -> controller.heartbeat(id, false, List.of(ControllerFixture.directory(id, 1)));
      case 4 ->
          controller.<KafkaAdminApiError>call(
              done -> controller.cluster.unregisterBroker(id, done));
      case 5 -> {
        controller.cluster.fence(id, "of the test");
        controller.failOver(random.nextInt(3));
      }
      default -> controller.start(id, random.nextBoolean());
    }
  }

  private void changeTopic(ControllerFixture controller, String name) {
    TopicImage topic = controller.image().cluster().topic(name);
    if (topic == null) {
      controller.create(name, someBrokers(), Map.of("retention.ms", "1"));
      return;
    }
    PartitionImage partition = controller.partition(name);
    int replica = pick(partition.replicas());
    switch (random.nextInt(16)) {
      case 0 ->
          controller.<ErrorCode>call(
              done -> controller.topics.requestDeletion(name, controller.topicId(name), done));
      case 1 ->
          controller.<ErrorCode>call(done ->
              controller.topics.addPartitions(
                  name, new TreeMap<>(Map.of(topic.partitions().size(), someBrokers())), done));
      case 2, 3 -> controller.reassign(name, someBrokers());
      case 4 -> controller.reassign(name, null);
      case 5 ->
          controller.configure(
              "topics/" + name, Map.of("min.insync.replicas", pick(List.of("1", "2", "3"))));
      case 6 ->
          controller.<Map<TopicPartition, ErrorCode>>call(done ->
              controller.replication.electLeaders(
                  pick(List.of(ElectionType.values())), null, done));
      case 7, 8 ->
          controller.<AssignReplicasToDirs.Response>call(done ->
              controller.replication.assignDirectories(
                  new AssignReplicasToDirs.Request(
                      replica,
                      controller.epoch(replica),
                      List.of(
                          new AssignReplicasToDirs.Request.DirectoryData(
                              random.nextInt(4) == 0
                                  ? DirectoryIds.LOST
                                  : ControllerFixture.directory(replica, random.nextInt(2)),
                              List.of(
                                  new AssignReplicasToDirs.Request.TopicData(
                                      topic.id(),
                                      List.of(
                                          new AssignReplicasToDirs.Request.PartitionData(0))))))),
                  done));
      case 9 ->
          controller.alterIsr(name, partition.isr().stream().filter(id -> id != replica).toList());
      default ->
          controller.alterIsr(
              name,
              Stream.concat(partition.isr().stream(), Stream.of(replica)).distinct().toList());
    }
  }

  private void changeSecurity(ControllerFixture controller) {
    boolean add = random.nextInt(3) > 0;
    KafkaAclEntry acl =
        new KafkaAclEntry(
            "User:" + pick(TOPICS),
            "*",
            pick(List.of(KafkaAclOperation.values())),
            random.nextBoolean());
    DelegationToken token =
        new DelegationToken(
            pick(TOPICS),
            Principal.ANONYMOUS,
            new Principal("User", "a:b"),
            List.of(Principal.ANONYMOUS),
            1,
            3,
            2);
    switch (random.nextInt(8)) {
      case 0 ->
          controller.configure(
              pick(QUOTA_PATHS),
              add ? Map.of("producer_byte_rate", "1024", "request_percentage", "12.5") : Map.of());
      case 1 ->
          controller.configure(
              "users/alice",
              add
                  ? Map.of(
                      "SCRAM-SHA-512", "salt=AQ==,stored_key=Ag==,server_key=Aw==,iterations=4096")
                  : Map.of());
      case 2 ->
          controller.configure(
              pick(List.of("brokers/1", "groups/a%20b", "client-metrics/all")),
              add ? Map.of("key", "value") : Map.of());
      case 3, 4 ->
          controller.<ErrorCode>call(done ->
              controller.security.update(
                  new ResourcePattern(ResourceType.TOPIC, pick(TOPICS), random.nextBoolean()),
                  old ->
                      add
                          ? Stream.concat(old.stream(), Stream.of(acl)).collect(Collectors.toSet())
                          : Set.of(),
                  done));
      case 5 ->
          controller.<ErrorCode>call(done -> {
            if (add) {
              controller.security.put(token, true, done);
            } else {
              controller.security.remove(token.id(), done);
            }
          });
      case 6 ->
          controller.image().brokers().keySet().stream()
              .findFirst()
              .ifPresent(id ->
                  controller.<Optional<ProducerIdBlock>>call(done ->
                      controller
                          .replication
                          .producerIdBlocks(id)
                          .reserve(block -> done.accept(Optional.ofNullable(block)))));
      default ->
          controller.setLevel(
              MetadataVersion.FEATURE_NAME,
              controller.image().version().level() + (random.nextInt(8) == 0 ? 1 : 0),
              1);
    }
  }

  private static void check(MetadataImage before, MetadataImage after, String name) {
    PartitionImage old = before.cluster().partition(name, 0);
    PartitionImage now = after.cluster().partition(name, 0);
    if (old == null || now == null) {
      return;
    }
    String change = old + " became " + now;
    Predicate<Integer> isOnline =
        id -> Registrations.isActive(after.brokers().get(id)) && !now.failedReplicas().contains(id);
    assertTrue(
        now.replicas().containsAll(now.isr())
            && Collections.disjoint(now.isr(), now.details().eligible()),
        change);
    if (now.leader() == PartitionImage.NO_LEADER) {
      assertTrue(
          Stream.concat(now.isr().stream(), now.details().eligible().stream()).noneMatch(isOnline),
          change);
      assertFalse(
          now.isr().isEmpty()
              && now.details().lastKnownEligible().isEmpty()
              && now.details().eligible().isEmpty(),
          change);
    } else {
      assertTrue(now.isr().contains(now.leader()) && now.isr().stream().allMatch(isOnline), change);
      boolean hasJoinedAndReplacedLeader =
          old.details().removing().contains(old.leader())
              && Registrations.isActive(after.brokers().get(old.leader()));
      boolean hadAllRecords =
          old.isr().contains(now.leader())
              || old.details().eligible().contains(now.leader())
              || hasJoinedAndReplacedLeader;
      assertTrue(hadAllRecords || now.details().recovering(), change);
    }
    assertTrue(now.leader() == old.leader() || now.leaderEpoch() > old.leaderEpoch(), change);
  }

  private static org.apache.kafka.image.MetadataImage apacheImage(List<byte[]> values) {
    var image = org.apache.kafka.image.MetadataImage.EMPTY;
    // One delta for each record: within a delta, a deleted topic keeps the configs that the delta
    // set.
    for (byte[] value : values) {
      MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
      delta.replay(apacheRecord(value).message());
      image = delta.apply(MetadataProvenance.EMPTY);
    }
    return image;
  }

  private static ApiMessageAndVersion apacheRecord(byte[] value) {
    return MetadataRecordSerde.INSTANCE.read(
        new ByteBufferAccessor(ByteBuffer.wrap(value)), value.length);
  }

  private static List<byte[]> snapshotOf(MetadataImage image) {
    return ImageRecords.of(image)
        .map(record -> image.version().versioned(record).encode())
        .toList();
  }

  private static List<byte[]> snapshotOf(org.apache.kafka.image.MetadataImage image) {
    RecordListWriter writer = new RecordListWriter();
    image.write(writer, new ImageWriterOptions.Builder(image).build());
    return writer.records().stream()
        .map(record -> {
          ObjectSerializationCache cache = new ObjectSerializationCache();
          ByteBuffer bytes =
              ByteBuffer.allocate(MetadataRecordSerde.INSTANCE.recordSize(record, cache));
          MetadataRecordSerde.INSTANCE.write(record, cache, new ByteBufferAccessor(bytes));
          return bytes.array();
        })
        .toList();
  }

  private static void assertSameRecords(List<byte[]> expected, List<byte[]> actual) {
    List<String> missing = new ArrayList<>(describe(expected));
    List<String> extra =
        describe(actual).stream().filter(record -> !missing.remove(record)).toList();
    assertEquals(missing, extra);
  }

  private static List<String> describe(List<byte[]> snapshot) {
    return snapshot.stream().map(value -> apacheRecord(value).toString()).sorted().toList();
  }
}
