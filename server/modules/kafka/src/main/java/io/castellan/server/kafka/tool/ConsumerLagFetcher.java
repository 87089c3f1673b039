package io.castellan.server.kafka.tool;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ConsumerGroupDescribe;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.DescribeShareGroupOffsets;
import io.castellan.kafka.protocol.message.ListGroups;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.common.GroupLag;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.TopicCalls;
import io.castellan.server.kafkaclient.TopicCalls.Found;
import io.castellan.server.kafkaclient.TopicCalls.Lookup;
import io.castellan.server.lag.Assignments;
import io.castellan.server.lag.LogRange;
import io.castellan.server.lag.Position;
import io.castellan.server.logging.LogMessageEscaper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Collects group lag by fetching offsets and assignments from every broker, and the logs' ranges
 * from the partition leaders.
 */
final class ConsumerLagFetcher {
  private static final int METADATA_VERSION = 4;
  private static final int DESCRIBE_GROUPS_VERSION = 1;

  /** The first ListGroups version that reports each group's type. */
  private static final int LIST_GROUPS_VERSION_WITH_TYPE = 5;

  private static final int OFFSET_FETCH_VERSION = 3;

  /** The first DescribeShareGroupOffsets version that reports lag (Apache Kafka 4.2). */
  private static final int SHARE_OFFSETS_VERSION_WITH_LAG = 1;

  /**
   * The errors that are transient, because they occur while group coordinators and partition
   * leaders move to other brokers.
   */
  private static final Set<ErrorCode> RETRIABLE_ERRORS =
      EnumSet.of(
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
          ErrorCode.COORDINATOR_NOT_AVAILABLE,
          ErrorCode.NOT_COORDINATOR,
          ErrorCode.LEADER_NOT_AVAILABLE,
          ErrorCode.NOT_LEADER_OR_FOLLOWER);

  private final Function<HostPort, BlockingKafkaClient> newClient;
  private final Map<HostPort, BlockingKafkaClient> clients = new HashMap<>();
  private final List<HostPort> servers;
  private Map<Integer, HostPort> known = new TreeMap<>();

  /**
   * Creates a fetcher for consumer group lag.
   *
   * @param servers the bootstrap servers
   */
  ConsumerLagFetcher(Function<HostPort, BlockingKafkaClient> newClient, List<HostPort> servers) {
    this.newClient = newClient;
    this.servers = servers;
  }

  /**
   * The result of one attempt to fetch the lags.
   *
   * @param lags the lags that could be determined
   * @param errors descriptions of what could not be determined, and why
   * @param retriable whether another attempt may resolve some of the errors
   */
  record LagResult(List<GroupLag> lags, Set<String> errors, boolean retriable) {}

  /**
   * Collects the current lags.
   *
   * @param group the group to query, or null for all
   * @throws IOException if no broker responds; the message names the last one tried
   */
  LagResult collect(@Nullable String group) throws IOException, InterruptedException {
    Map<Integer, HostPort> current = new TreeMap<>();
    for (Metadata.Response.Broker broker : metadata(Set.of()).brokers()) {
      current.put(broker.nodeId(), new HostPort(broker.host(), broker.port()));
    }
    known = current;
    return new CollectionRun().run(group);
  }

  /** Fetches metadata from the last known brokers, falling back to the bootstrap servers. */
  private Metadata.Response metadata(Set<String> topics) throws IOException, InterruptedException {
    Set<HostPort> candidates = new LinkedHashSet<>(known.values());
    candidates.addAll(servers);
    IOException last = new IOException("No broker is configured");
    for (HostPort broker : candidates) {
      try {
        return send(
            broker,
            METADATA_VERSION,
            new Metadata.Request(
                topics.stream().map(name -> new Metadata.Request.Topic(Uuid.ZERO, name)).toList(),
                false,
                false,
                false),
            Metadata.Response.class);
      } catch (IOException e) {
        last = e;
      }
    }
    throw last;
  }

  private BlockingKafkaClient client(HostPort broker) {
    return clients.computeIfAbsent(broker, newClient);
  }

  private <R extends Record> R send(
      HostPort broker, int version, Record request, Class<R> responseType)
      throws IOException, InterruptedException {
    return client(broker).send(KafkaCall.of(request, responseType).versions(version, version));
  }

  /** The state of one attempt to fetch the lags from all brokers. */
  private final class CollectionRun {
    private final Map<String, Map<TopicPartition, Position>> positions = new TreeMap<>();
    private final Map<TopicPartition, Long> startOffsets = new HashMap<>();
    private final Map<TopicPartition, Long> endOffsets = new HashMap<>();
    private final Set<String> errors = new TreeSet<>();
    private boolean retriable;

    LagResult run(@Nullable String group) throws IOException, InterruptedException {
      for (HostPort broker : known.values()) {
        try {
          readGroups(broker, group);
        } catch (IOException failure) {
          recordError(String.valueOf(failure.getMessage()), ErrorCode.COORDINATOR_NOT_AVAILABLE);
        }
      }
      if (group != null && positions.isEmpty() && errors.isEmpty()) {
        recordError("group " + group, ErrorCode.GROUP_ID_NOT_FOUND);
      }
      readLogRanges();
      Map<TopicPartition, LogRange> logs = LogRange.join(startOffsets, endOffsets);
      List<GroupLag> lags = new ArrayList<>();
      positions.forEach(
          (name, ofGroup) ->
              ofGroup.forEach(
                  (partition, position) ->
                      lags.add(new GroupLag(name, partition, position, logs.get(partition)))));
      lags.removeIf(lag -> !lag.isKnown());
      return new LagResult(lags, errors, retriable);
    }

    /** Records an error that prevented the lag of some groups or partitions from being fetched. */
    private void recordError(String subject, ErrorCode error) {
      errors.add(LogMessageEscaper.escape(subject) + ": " + error);
      retriable |= RETRIABLE_ERRORS.contains(error);
    }

    private void readGroups(HostPort broker, @Nullable String group)
        throws IOException, InterruptedException {
      var request = new ListGroups.Request(List.of(), List.of());
      var call = KafkaCall.of(request, ListGroups.Response.class);
      ListGroups.Response groups =
          client(broker).send(call.versions(1, LIST_GROUPS_VERSION_WITH_TYPE));
      if (groups.errorCode() != 0) {
        recordError("groups of broker at " + broker, ErrorCode.forCode(groups.errorCode()));
      }
      for (ListGroups.Response.ListedGroup listed : groups.groups()) {
        if (group == null || group.equals(listed.groupId())) {
          if (listed.protocolType().equals("share")) {
            readShareGroupOffsets(broker, listed.groupId());
          } else if (readOffsets(broker, listed.groupId())
              && !listed.groupState().equals("Empty")) {
            for (Map<String, List<Integer>> assignment : assignments(broker, listed)) {
              addUncommitted(listed.groupId(), assignment);
            }
          }
        }
      }
    }

    private Map<TopicPartition, Position> positionsOf(String group) {
      return positions.computeIfAbsent(group, name -> new TreeMap<>());
    }

    private void addUncommitted(String group, Map<String, List<Integer>> assignment) {
      assignment.forEach(
          (topic, partitions) ->
              partitions.forEach(
                  index ->
                      positionsOf(group)
                          .putIfAbsent(new TopicPartition(topic, index), Position.UNCOMMITTED)));
    }

    /** Returns the partitions of each member. */
    private List<Map<String, List<Integer>>> assignments(
        HostPort broker, ListGroups.Response.ListedGroup group)
        throws IOException, InterruptedException {
      List<String> ids = List.of(group.groupId());
      List<Map<String, List<Integer>>> assignments = new ArrayList<>();
      if (group.groupType().equalsIgnoreCase("consumer")) {
        var request = new ConsumerGroupDescribe.Request(ids, false);
        for (var described :
            send(broker, 0, request, ConsumerGroupDescribe.Response.class).groups()) {
          checkDescribed(group, described.errorCode());
          described.members().forEach(member -> assignments.add(Assignments.ofConsumer(member)));
        }
      } else if (group.groupType().equalsIgnoreCase("streams")) {
        var request = new StreamsGroupDescribe.Request(ids, false, false);
        for (var described :
            send(broker, 0, request, StreamsGroupDescribe.Response.class).groups()) {
          checkDescribed(group, described.errorCode());
          described
              .members()
              .forEach(
                  member -> assignments.add(Assignments.ofStreams(described.topology(), member)));
        }
      } else if (group.protocolType().equals("consumer")) {
        var request = new DescribeGroups.Request(ids, false);
        for (var described :
            send(broker, DESCRIBE_GROUPS_VERSION, request, DescribeGroups.Response.class)
                .groups()) {
          checkDescribed(group, described.errorCode());
          described
              .members()
              .forEach(member -> assignments.add(Assignments.ofClassic(member.memberAssignment())));
        }
      }
      return assignments;
    }

    /** As with its offsets, a group's topics that the user may not describe are no error. */
    private void checkDescribed(ListGroups.Response.ListedGroup group, short errorCode) {
      ErrorCode error = ErrorCode.forCode(errorCode);
      if (error != ErrorCode.NONE
          && error != ErrorCode.GROUP_ID_NOT_FOUND
          && error != ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
        recordError("group " + group.groupId(), error);
      }
    }

    private void readShareGroupOffsets(HostPort broker, String group)
        throws IOException, InterruptedException {
      var request =
          new DescribeShareGroupOffsets.Request(
              List.of(new DescribeShareGroupOffsets.Request.Group(group, null)));
      var call = KafkaCall.of(request, DescribeShareGroupOffsets.Response.class);
      DescribeShareGroupOffsets.Response response;
      try {
        response = client(broker).send(call.versions(0, SHARE_OFFSETS_VERSION_WITH_LAG));
      } catch (BrokerException e) {
        if (e.kind() != BrokerException.Kind.UNSUPPORTED_VERSION) {
          throw e;
        }
        recordError("group " + group, ErrorCode.UNSUPPORTED_VERSION);
        return;
      }
      for (DescribeShareGroupOffsets.Response.Group entry : response.groups()) {
        if (entry.errorCode() != 0) {
          recordError("group " + group, ErrorCode.forCode(entry.errorCode()));
        }
        for (DescribeShareGroupOffsets.Response.Topic topic : entry.topics()) {
          for (DescribeShareGroupOffsets.Response.Partition partition : topic.partitions()) {
            TopicPartition topicPartition =
                new TopicPartition(topic.topicName(), partition.partitionIndex());
            if (partition.errorCode() != 0) {
              recordError(
                  group + " in " + topicPartition, ErrorCode.forCode(partition.errorCode()));
            } else if (partition.startOffset() >= 0) {
              // In a version without the lag, it is -1.
              positionsOf(group)
                  .put(topicPartition, new Position(partition.startOffset(), partition.lag()));
            }
          }
        }
      }
    }

    /** Returns whether the offsets could be read. */
    private boolean readOffsets(HostPort broker, String group)
        throws IOException, InterruptedException {
      OffsetFetch.Response response =
          send(
              broker,
              OFFSET_FETCH_VERSION,
              new OffsetFetch.Request(group, null, List.of(), false),
              OffsetFetch.Response.class);
      if (response.errorCode() != 0) {
        recordError("group " + group, ErrorCode.forCode(response.errorCode()));
        return false;
      }
      Map<TopicPartition, Position> offsets = positionsOf(group);
      for (OffsetFetch.Response.Topic topic : response.topics()) {
        for (OffsetFetch.Response.Partition partition : topic.partitions()) {
          if (partition.committedOffset() >= 0) {
            offsets.put(
                new TopicPartition(topic.name(), partition.partitionIndex()),
                Position.at(partition.committedOffset()));
          }
        }
      }
      return true;
    }

    private void readLogRanges() throws IOException, InterruptedException {
      Map<String, Set<Integer>> partitionsByTopic = new TreeMap<>();
      Set<String> committedTopics = new HashSet<>();
      for (Map<TopicPartition, Position> ofGroup : positions.values()) {
        ofGroup.forEach(
            (entry, position) -> {
              partitionsByTopic
                  .computeIfAbsent(entry.topic(), topic -> new TreeSet<>())
                  .add(entry.partition());
              if (position.isCommitted()) {
                committedTopics.add(entry.topic());
              }
            });
      }
      if (partitionsByTopic.isEmpty()) {
        return;
      }
      Map<HostPort, List<TopicPartition>> byLeader = new HashMap<>();
      for (Metadata.Response.Topic topic : metadata(partitionsByTopic.keySet()).topics()) {
        String name = String.valueOf(topic.name());
        ErrorCode error = ErrorCode.forCode(topic.errorCode());
        if (error != ErrorCode.NONE
            && error != ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
            && committedTopics.contains(name)) {
          // A deleted topic has no lag. An assignment may also name an invalid topic, or one that
          // the user may not describe.
          recordError("topic " + name, error);
        }
        for (Metadata.Response.Partition partition : topic.partitions()) {
          if (!partitionsByTopic
              .getOrDefault(name, Set.of())
              .contains(partition.partitionIndex())) {
            continue;
          }
          HostPort leader = known.get(partition.leaderId());
          if (leader != null) {
            byLeader
                .computeIfAbsent(leader, address -> new ArrayList<>())
                .add(new TopicPartition(name, partition.partitionIndex()));
          } else {
            recordError(name + "-" + partition.partitionIndex(), ErrorCode.LEADER_NOT_AVAILABLE);
          }
        }
      }
      for (var leaderEntry : byLeader.entrySet()) {
        try {
          listOffsets(
              leaderEntry.getKey(), leaderEntry.getValue(), TopicCalls.EARLIEST, startOffsets);
          listOffsets(leaderEntry.getKey(), leaderEntry.getValue(), TopicCalls.LATEST, endOffsets);
        } catch (IOException failure) {
          recordError(String.valueOf(failure.getMessage()), ErrorCode.LEADER_NOT_AVAILABLE);
        }
      }
    }

    private void listOffsets(
        HostPort leader,
        List<TopicPartition> partitions,
        long timestamp,
        Map<TopicPartition, Long> offsets)
        throws IOException, InterruptedException {
      List<Lookup> lookups =
          partitions.stream()
              .map(each -> new Lookup(each.topic(), each.partition(), timestamp))
              .toList();
      for (Found found : client(leader).send(TopicCalls.listOffsets(lookups, false, 0))) {
        TopicPartition partition = new TopicPartition(found.topic(), found.partition());
        if (found.error() == ErrorCode.NONE) {
          offsets.put(partition, found.offset());
        } else {
          recordError(partition.toString(), found.error());
        }
      }
    }
  }
}
