package io.castellan.server.kafka.tool;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.DescribeShareGroupOffsets;
import io.castellan.kafka.protocol.message.ListGroups;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.GroupLag;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.logging.LogText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Collects group lag by fetching committed offsets from every broker and end offsets from the
 * partition leaders.
 */
final class LagSurvey {
  private static final int METADATA_VERSION = 4;
  private static final int LIST_GROUPS_VERSION = 1;
  private static final int OFFSET_FETCH_VERSION = 3;
  private static final int LIST_OFFSETS_VERSION = 2;

  /** The first DescribeShareGroupOffsets version that reports lag (Apache Kafka 4.2). */
  private static final int SHARED_VERSION = 1;

  private static final long LATEST = -1;

  /** Transient errors while coordinators and leaders move. */
  private static final Set<ErrorCode> PASSING =
      EnumSet.of(
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
          ErrorCode.COORDINATOR_NOT_AVAILABLE,
          ErrorCode.NOT_COORDINATOR,
          ErrorCode.LEADER_NOT_AVAILABLE,
          ErrorCode.NOT_LEADER_OR_FOLLOWER);

  private final Brokers brokers;
  private final List<HostPort> servers;
  private Map<Integer, HostPort> known = new TreeMap<>();

  /**
   * Creates the collector.
   *
   * @param servers the bootstrap servers
   */
  LagSurvey(Brokers brokers, List<HostPort> servers) {
    this.brokers = brokers;
    this.servers = servers;
  }

  /**
   * The result of one collection.
   *
   * @param lags the lags that could be determined
   * @param errors descriptions of what could not be determined, and why
   * @param retriable whether another attempt may resolve some of the errors
   */
  record Findings(List<GroupLag> lags, Set<String> gaps, boolean passing) {}

  /**
   * Collects the current lags.
   *
   * @param group the group to query, or null for all
   * @throws IOException if no broker responds; the message names the last one tried
   */
  Findings look(@Nullable String group) throws IOException, InterruptedException {
    Map<Integer, HostPort> now = new TreeMap<>();
    for (Metadata.Response.Broker broker : metadata(Set.of()).brokers()) {
      now.put(broker.nodeId(), new HostPort(broker.host(), broker.port()));
    }
    known = now;
    return new Look().findings(group);
  }

  /** Fetches metadata from the last known brokers, falling back to the bootstrap servers. */
  private Metadata.Response metadata(Set<String> topics) throws IOException, InterruptedException {
    Set<HostPort> candidates = new LinkedHashSet<>(known.values());
    candidates.addAll(servers);
    IOException last = new IOException("No broker is configured");
    for (HostPort broker : candidates) {
      try {
        return brokers.ask(
            broker,
            ApiKey.METADATA,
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

  /** The state of one collection across all brokers. */
  private final class Look {
    private final Map<String, Map<TopicPartition, Long>> committed = new TreeMap<>();
    private final Map<TopicPartition, Long> ends = new HashMap<>();
    private final List<GroupLag> shared = new ArrayList<>();
    private final Map<HostPort, Integer> sharedVersions = new HashMap<>();
    private final Set<String> gaps = new TreeSet<>();
    private boolean passing;

    Findings findings(@Nullable String group) throws IOException, InterruptedException {
      for (HostPort broker : known.values()) {
        try {
          readGroups(broker, group);
        } catch (IOException gone) {
          miss(String.valueOf(gone.getMessage()), ErrorCode.COORDINATOR_NOT_AVAILABLE);
        }
      }
      if (group != null && committed.isEmpty() && shared.isEmpty() && gaps.isEmpty()) {
        miss("group " + group, ErrorCode.GROUP_ID_NOT_FOUND);
      }
      readEnds();
      List<GroupLag> lags = new ArrayList<>(shared);
      committed.forEach(
          (name, offsets) ->
              offsets.forEach(
                  (partition, offset) -> {
                    Long end = ends.get(partition);
                    if (end != null) {
                      lags.add(new GroupLag(name, partition, offset, end));
                    }
                  }));
      return new Findings(lags, gaps, passing);
    }

    /** Records why some lag cannot be determined. */
    private void miss(String what, ErrorCode why) {
      gaps.add(LogText.escape(what) + ": " + why);
      passing |= PASSING.contains(why);
    }

    private void readGroups(HostPort broker, @Nullable String group)
        throws IOException, InterruptedException {
      ListGroups.Response groups =
          brokers.ask(
              broker,
              ApiKey.LIST_GROUPS,
              LIST_GROUPS_VERSION,
              new ListGroups.Request(List.of(), List.of()),
              ListGroups.Response.class);
      if (groups.errorCode() != 0) {
        miss("groups of broker at " + broker, ErrorCode.forCode(groups.errorCode()));
      }
      for (ListGroups.Response.ListedGroup listed : groups.groups()) {
        if (group == null || group.equals(listed.groupId())) {
          if (listed.protocolType().equals("share")) {
            readShared(broker, listed.groupId());
          } else {
            readOffsets(broker, listed.groupId());
          }
        }
      }
    }

    /**
     * Returns the DescribeShareGroupOffsets version to use, or -1 if the broker does not support
     * it.
     */
    private int sharedVersion(HostPort broker) throws IOException, InterruptedException {
      Integer known = sharedVersions.get(broker);
      if (known != null) {
        return known;
      }
      ApiVersions.Response answer =
          brokers.ask(
              broker,
              ApiKey.API_VERSIONS,
              0,
              new ApiVersions.Request("", "", null, -1),
              ApiVersions.Response.class);
      int version = -1;
      for (ApiVersions.Response.ApiVersion api : answer.apiKeys()) {
        if (api.apiKey() == ApiKey.DESCRIBE_SHARE_GROUP_OFFSETS.id()) {
          version = Math.min(SHARED_VERSION, api.maxVersion());
        }
      }
      sharedVersions.put(broker, version);
      return version;
    }

    private void readShared(HostPort broker, String group)
        throws IOException, InterruptedException {
      int version = sharedVersion(broker);
      if (version < 0) {
        miss("group " + group, ErrorCode.UNSUPPORTED_VERSION);
        return;
      }
      DescribeShareGroupOffsets.Response answer =
          brokers.ask(
              broker,
              ApiKey.DESCRIBE_SHARE_GROUP_OFFSETS,
              version,
              new DescribeShareGroupOffsets.Request(
                  List.of(new DescribeShareGroupOffsets.Request.Group(group, null))),
              DescribeShareGroupOffsets.Response.class);
      for (DescribeShareGroupOffsets.Response.Group one : answer.groups()) {
        if (one.errorCode() != 0) {
          miss("group " + group, ErrorCode.forCode(one.errorCode()));
        }
        for (DescribeShareGroupOffsets.Response.Topic topic : one.topics()) {
          for (DescribeShareGroupOffsets.Response.Partition partition : topic.partitions()) {
            TopicPartition place =
                new TopicPartition(topic.topicName(), partition.partitionIndex());
            if (partition.errorCode() != 0) {
              miss(group + " in " + place, ErrorCode.forCode(partition.errorCode()));
            } else if (partition.lag() >= 0) {
              long start = partition.startOffset();
              shared.add(new GroupLag(group, place, start, start + partition.lag()));
            } else if (version < SHARED_VERSION && partition.startOffset() >= 0) {
              // Count from the start offset, as for a consumer group's committed offset.
              committed
                  .computeIfAbsent(group, name -> new TreeMap<>())
                  .put(place, partition.startOffset());
            }
          }
        }
      }
    }

    private void readOffsets(HostPort broker, String group)
        throws IOException, InterruptedException {
      OffsetFetch.Response answer =
          brokers.ask(
              broker,
              ApiKey.OFFSET_FETCH,
              OFFSET_FETCH_VERSION,
              new OffsetFetch.Request(group, null, List.of(), false),
              OffsetFetch.Response.class);
      if (answer.errorCode() != 0) {
        miss("group " + group, ErrorCode.forCode(answer.errorCode()));
        return;
      }
      Map<TopicPartition, Long> offsets = new TreeMap<>();
      for (OffsetFetch.Response.Topic topic : answer.topics()) {
        for (OffsetFetch.Response.Partition partition : topic.partitions()) {
          if (partition.committedOffset() >= 0) {
            offsets.put(
                new TopicPartition(topic.name(), partition.partitionIndex()),
                partition.committedOffset());
          }
        }
      }
      committed.put(group, offsets);
    }

    private void readEnds() throws IOException, InterruptedException {
      Map<String, Set<Integer>> wanted = new TreeMap<>();
      for (Map<TopicPartition, Long> offsets : committed.values()) {
        for (TopicPartition one : offsets.keySet()) {
          wanted.computeIfAbsent(one.topic(), topic -> new TreeSet<>()).add(one.partition());
        }
      }
      if (wanted.isEmpty()) {
        return;
      }
      Map<HostPort, Map<String, List<ListOffsets.Request.Partition>>> byLeader = new HashMap<>();
      for (Metadata.Response.Topic topic : metadata(wanted.keySet()).topics()) {
        String name = String.valueOf(topic.name());
        ErrorCode error = ErrorCode.forCode(topic.errorCode());
        if (error != ErrorCode.NONE && error != ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
          miss("topic " + name, error); // A deleted topic has no lag and is not an error.
        }
        for (Metadata.Response.Partition partition : topic.partitions()) {
          if (!wanted.getOrDefault(name, Set.of()).contains(partition.partitionIndex())) {
            continue;
          }
          HostPort leader = known.get(partition.leaderId());
          if (leader != null) {
            byLeader
                .computeIfAbsent(leader, address -> new TreeMap<>())
                .computeIfAbsent(name, led -> new ArrayList<>())
                .add(new ListOffsets.Request.Partition(partition.partitionIndex(), -1, LATEST, 1));
          } else {
            miss(name + "-" + partition.partitionIndex(), ErrorCode.LEADER_NOT_AVAILABLE);
          }
        }
      }
      for (var led : byLeader.entrySet()) {
        try {
          readEnds(led.getKey(), led.getValue());
        } catch (IOException gone) {
          miss(String.valueOf(gone.getMessage()), ErrorCode.LEADER_NOT_AVAILABLE);
        }
      }
    }

    private void readEnds(HostPort leader, Map<String, List<ListOffsets.Request.Partition>> topics)
        throws IOException, InterruptedException {
      ListOffsets.Response answer =
          brokers.ask(
              leader,
              ApiKey.LIST_OFFSETS,
              LIST_OFFSETS_VERSION,
              new ListOffsets.Request(
                  -1,
                  (byte) 0,
                  topics.entrySet().stream()
                      .map(led -> new ListOffsets.Request.Topic(led.getKey(), led.getValue()))
                      .toList(),
                  0),
              ListOffsets.Response.class);
      for (ListOffsets.Response.TopicResponse topic : answer.topics()) {
        for (ListOffsets.Response.PartitionResponse one : topic.partitions()) {
          TopicPartition partition = new TopicPartition(topic.name(), one.partitionIndex());
          if (one.errorCode() == 0) {
            ends.put(partition, one.offset());
          } else {
            miss(partition.toString(), ErrorCode.forCode(one.errorCode()));
          }
        }
      }
    }
  }
}
