package io.castellan.compat.bench;

import static io.castellan.compat.bench.ScaleKafkaCluster.await;
import static io.castellan.compat.bench.ScaleKafkaCluster.call;
import static io.castellan.compat.bench.ScaleKafkaCluster.pipeline;
import static io.castellan.compat.bench.ScaleKafkaCluster.requireNoError;

import io.castellan.compat.kafka.RawKafkaConnection;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.Heartbeat;
import io.castellan.kafka.protocol.message.JoinGroup;
import io.castellan.kafka.protocol.message.ListGroups;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.message.SyncGroup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Measures 10,000 classic groups in a {@link ScaleKafkaCluster}, each with one member and ten
 * committed offsets. A failover or restart ends when one broker has reloaded every group: it
 * accepts the member's heartbeat and returns the offsets.
 */
final class GroupScaleScenario implements ScaleScenario {
  private static final String TOPIC = "orders";
  private static final int PARTITIONS = 10;
  private static final long OFFSET = 42;
  private static final int LIST_REQUESTS = 100;

  /** The number of groups whose requests are sent together. */
  private static final int BATCH = 200;

  /** The default of {@code group.max.session.timeout.ms}, so that members need no heartbeats. */
  private static final int SESSION_TIMEOUT_MS = 1_800_000;

  /**
   * The API version of all group requests in this benchmark. At this version, a new member can join
   * without first requesting a member id.
   */
  private static final int VERSION = 2;

  private static final Bytes SUBSCRIPTION = Bytes.wrap(new byte[60]);
  private static final Bytes ASSIGNMENT = Bytes.wrap(new byte[70]);

  private record Member(String group, String id, int generation) {
    SyncGroup.Request sync() {
      List<SyncGroup.Request.Assignment> assignments =
          List.of(new SyncGroup.Request.Assignment(id, ASSIGNMENT));
      return new SyncGroup.Request(group, generation, id, null, null, null, assignments);
    }

    OffsetCommit.Request commit() {
      List<OffsetCommit.Request.Partition> offsets =
          IntStream.range(0, PARTITIONS)
              .mapToObj(index -> new OffsetCommit.Request.Partition(index, OFFSET, -1, -1, ""))
              .toList();
      return new OffsetCommit.Request(
          group,
          generation,
          id,
          null,
          -1,
          List.of(new OffsetCommit.Request.Topic(TOPIC, Uuid.ZERO, offsets)));
    }

    Heartbeat.Request heartbeat() {
      return new Heartbeat.Request(group, generation, id, null);
    }

    OffsetFetch.Request fetchOffsets() {
      return new OffsetFetch.Request(group, null, List.of(), false);
    }
  }

  @Override
  public String name() {
    return "groups";
  }

  @Override
  public int fullSize() {
    return 10_000;
  }

  @Override
  public void run(int size, ScaleStepMeter meter) throws IOException {
    try (ScaleKafkaCluster cluster = new ScaleKafkaCluster()) {
      await("the topic", () -> cluster.createTopics(List.of(TOPIC), PARTITIONS));
      awaitOffsetsTopic(cluster);
      List<Member> members = new ArrayList<>();
      meter.measure("create", cluster, () -> createGroups(cluster, size, members));
      int survivor = cluster.controllerId();
      meter.measure(
          "coordinator failover",
          cluster,
          () -> {
            cluster.broker(1 - survivor).kill();
            awaitGroups(cluster, survivor, members);
            cluster.expireRegistration(1 - survivor);
          });
      meter.measure(
          LIST_REQUESTS + " ListGroups", cluster, () -> listGroups(cluster, survivor, size));
      meter.measure(
          "restart after kill -9",
          cluster,
          () -> {
            cluster.broker(survivor).kill();
            cluster.start(survivor);
            awaitGroups(cluster, survivor, members);
          });
      meter.measure(
          "clean restart",
          cluster,
          () -> {
            cluster.broker(survivor).stop();
            cluster.start(survivor);
            awaitGroups(cluster, survivor, members);
          });
    }
  }

  /** Makes a broker create the offsets topic, which the first FindCoordinator request does. */
  private static void awaitOffsetsTopic(ScaleKafkaCluster cluster) throws IOException {
    FindCoordinator.Request request = new FindCoordinator.Request("any", (byte) 0, List.of());
    try (RawKafkaConnection broker = cluster.connect(0)) {
      await(
          "the offsets topic",
          () ->
              call(
                          broker,
                          ApiKey.FIND_COORDINATOR,
                          VERSION,
                          request,
                          FindCoordinator.Response.class)
                      .errorCode()
                  == 0);
    }
  }

  private static void createGroups(ScaleKafkaCluster cluster, int count, List<Member> members)
      throws IOException {
    try (RawKafkaConnection first = cluster.connect(0);
        RawKafkaConnection second = cluster.connect(1)) {
      for (int from = 0; from < count; from += BATCH) {
        List<String> groups =
            IntStream.range(from, Math.min(count, from + BATCH))
                .mapToObj(i -> "order-service-" + i)
                .toList();
        Set<String> remaining = new HashSet<>(groups);
        // Try both brokers repeatedly. A broker rejects groups that it does not coordinate, and
        // rejects all groups until it has loaded the offsets topic.
        await(
            "the members of " + groups.get(0) + " and the following groups",
            () -> {
              for (RawKafkaConnection broker : List.of(first, second)) {
                List<Member> joined = join(broker, List.copyOf(remaining));
                syncAndCommit(broker, joined);
                joined.forEach(member -> remaining.remove(member.group));
                members.addAll(joined);
              }
              return remaining.isEmpty();
            });
      }
    }
  }

  /** Joins the groups, and returns the members that the broker accepted. */
  private static List<Member> join(RawKafkaConnection broker, List<String> groups)
      throws IOException {
    List<JoinGroup.Request.Protocol> protocols =
        List.of(new JoinGroup.Request.Protocol("range", SUBSCRIPTION));
    List<JoinGroup.Response> responses =
        pipeline(
            broker,
            ApiKey.JOIN_GROUP,
            VERSION,
            groups.stream()
                .map(group ->
                    new JoinGroup.Request(
                        group,
                        SESSION_TIMEOUT_MS,
                        SESSION_TIMEOUT_MS,
                        "",
                        null,
                        "consumer",
                        protocols,
                        null)),
            JoinGroup.Response.class);
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < groups.size(); i++) {
      JoinGroup.Response joined = responses.get(i);
      if (joined.errorCode() == 0) {
        members.add(new Member(groups.get(i), joined.memberId(), joined.generationId()));
      }
    }
    return members;
  }

  private static void syncAndCommit(RawKafkaConnection coordinator, List<Member> members)
      throws IOException {
    pipeline(
            coordinator,
            ApiKey.SYNC_GROUP,
            VERSION,
            members.stream().map(Member::sync),
            SyncGroup.Response.class)
        .forEach(response -> requireNoError(response.errorCode()));
    pipeline(
            coordinator,
            ApiKey.OFFSET_COMMIT,
            VERSION,
            members.stream().map(Member::commit),
            OffsetCommit.Response.class)
        .stream()
        .flatMap(response -> response.topics().get(0).partitions().stream())
        .forEach(partition -> requireNoError(partition.errorCode()));
  }

  private static void listGroups(ScaleKafkaCluster cluster, int id, int expected)
      throws IOException {
    ListGroups.Request request = new ListGroups.Request(List.of(), List.of());
    try (RawKafkaConnection broker = cluster.connect(id)) {
      for (int i = 0; i < LIST_REQUESTS; i++) {
        int listed =
            call(broker, ApiKey.LIST_GROUPS, VERSION, request, ListGroups.Response.class)
                .groups()
                .size();
        if (listed != expected) {
          throw new IllegalStateException("ListGroups returned " + listed + " of " + expected);
        }
      }
    }
  }

  private static void awaitGroups(ScaleKafkaCluster cluster, int id, List<Member> members)
      throws IOException {
    try (RawKafkaConnection broker = cluster.connect(id)) {
      for (int from = 0; from < members.size(); from += BATCH) {
        List<Member> batch = members.subList(from, Math.min(members.size(), from + BATCH));
        await(
            "broker " + id + " to load " + batch.get(0).group + " and the following groups",
            () -> acceptsHeartbeats(broker, batch) && returnsOffsets(broker, batch));
      }
    }
  }

  private static boolean acceptsHeartbeats(RawKafkaConnection broker, List<Member> members)
      throws IOException {
    return pipeline(
            broker,
            ApiKey.HEARTBEAT,
            VERSION,
            members.stream().map(Member::heartbeat),
            Heartbeat.Response.class)
        .stream()
        .allMatch(response -> response.errorCode() == 0);
  }

  private static boolean returnsOffsets(RawKafkaConnection broker, List<Member> members)
      throws IOException {
    return pipeline(
                broker,
                ApiKey.OFFSET_FETCH,
                VERSION,
                members.stream().map(Member::fetchOffsets),
                OffsetFetch.Response.class)
            .stream()
            .flatMap(response -> response.topics().stream())
            .flatMap(topic -> topic.partitions().stream())
            .filter(partition -> partition.committedOffset() == OFFSET)
            .count()
        == (long) PARTITIONS * members.size();
  }
}
