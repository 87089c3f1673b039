package io.castellan.server.copy;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.copy.core.CopiedConfig;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.kafkaclient.admin.AdminError;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigEdit;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.TopicAdminCalls;
import io.castellan.server.kafkaclient.admin.TopicDraft;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Creates, marks and updates the topics that receive a copy. It never deletes one. */
public final class TargetTopics {
  /** KRaft refuses a request that makes more than 10,000 records. */
  private static final int RECORDS_PER_REQUEST = 2_000;

  private final ClusterClient client;
  private final TargetOptions options;
  private final boolean takesEmpty;
  private final CopyReport report;
  private final Map<String, String> marks = new HashMap<>();
  private final Map<String, String> refusals = new TreeMap<>();
  private Map<String, TopicSpec> existing = Map.of();

  /**
   * The most that have been seen, so that a restarting broker does not lower a replication factor.
   */
  private int brokers;

  /**
   * Checks that the target can keep offsets.
   *
   * @param takesEmpty whether to use an unmarked topic that has never had a record
   */
  public TargetTopics(
      ClusterClient client, TargetOptions options, boolean takesEmpty, CopyReport report) {
    this.client = client;
    this.options = options;
    this.takesEmpty = takesEmpty;
    this.report = report;
    options.validate();
    client.liveBrokers().forEach(broker -> ClusterSink.requireSupport(client, broker));
  }

  /** Returns a broker's defaults for {@code segment.ms} and {@code segment.bytes}. */
  public Map<String, String> segmentDefaults() {
    int broker = client.liveBrokers().stream().findFirst().orElse(-1);
    List<String> keys = List.of("log.roll.ms", "log.roll.hours", "log.segment.bytes");
    var config = client.send(broker, ConfigCalls.describe(ConfigTarget.broker(broker), keys));
    long rollMs =
        TimeUnit.HOURS.toMillis(config.value("log.roll.hours").map(Long::valueOf).orElse(0L));
    return Map.of(
        "segment.ms",
        config.value("log.roll.ms").orElse(Long.toString(rollMs)),
        "segment.bytes",
        config.value("log.segment.bytes").orElse("0"));
  }

  /** Returns a topic's {@code castellan.copy.of}. */
  public String mark(String topic) {
    return marks.getOrDefault(topic, "");
  }

  /** Returns whether a topic has been released since this object saw its mark. */
  public boolean isPromoted(String name) {
    return marks.containsKey(name) && isOrdinary(name);
  }

  /** Returns whether the last {@link #check} found a topic without a mark. */
  public boolean isOrdinary(String name) {
    TopicSpec topic = existing.get(name);
    return topic != null && topic.copyOf() == null;
  }

  /**
   * Looks at the target, changes nothing, and returns the reason for each topic that it refuses.
   */
  public Map<String, String> check(Map<String, TopicSpec> wanted) {
    ClusterTopics target = ClusterTopics.describe(client, wanted::containsKey);
    existing = target.topics();
    brokers = Math.max(brokers, target.brokers());
    refusals.clear();
    refusals.putAll(target.failures());
    Map<String, TopicSpec> unmarked = new TreeMap<>();
    existing.forEach((name, topic) -> {
      TopicSpec source = requireNonNull(wanted.get(name));
      String mark = topic.copyOf();
      if (mark != null && !source.hasOrigin(mark)) {
        refuse(
            name,
            "is a copy of "
                + mark
                + ", but the source is "
                + source.origin()
                + ": it was recreated, or is another. Delete the target's topic to copy it again");
      } else if (mark == null && (!takesEmpty || isPromoted(name))) {
        refuse(
            name,
            "is not a copy, or has been promoted. If it has never had a record, --use-empty-topics takes it");
      } else if (topic.partitions() > source.partitions()) {
        refuse(name, "has more partitions than its source. Delete it to copy it again");
      } else if (mark == null) {
        unmarked.put(name, topic);
      } else {
        marks.put(name, mark);
      }
    });
    refuseUnlessEmpty(unmarked);
    return refusals;
  }

  private void refuse(String name, String reason) {
    refusals.put(name, "The target's topic " + name + " " + reason + ".");
  }

  private void refuseUnlessEmpty(Map<String, TopicSpec> topics) {
    ClusterLogs logs = new ClusterLogs(client, "target");
    PartitionFailures failures = (id, e) -> refusals.put(id.topic(), id + ": " + e.getMessage());
    logs.ends(logs.locate(TopicSpec.partitionsOf(topics), failures), failures)
        .forEach((id, end) -> {
          if (end > 0) {
            refuse(id.topic(), "has other data. Delete it, or leave it out with --exclude");
          }
        });
  }

  /** Sets up the topics that {@link #check} has accepted, and returns all refusals. */
  public Map<String, String> apply(Map<String, TopicSpec> wanted) throws InterruptedException {
    List<TopicDraft> created = new ArrayList<>();
    Map<String, List<ConfigEdit>> changes = new TreeMap<>();
    adopt(wanted);
    wanted.forEach((name, source) -> {
      TopicSpec topic = existing.get(name);
      if (refusals.containsKey(name)) {
        return;
      }
      if (topic == null) {
        created.add(creation(name, source));
      } else {
        changes.put(name, changes(name, topic, config(name, source, topic.replicas())));
        if (topic.partitions() < source.partitions()) {
          grow(name, source.partitions());
        }
      }
    });
    changes.values().removeIf(List::isEmpty);
    TopicMarks.alter(client, changes)
        .forEach((name, failure) -> {
          if (requireNonNull(existing.get(name)).copyOf() == null) {
            refusals.put(name, failure);
          } else {
            report.notice(failure);
          }
        });
    int largest =
        created.stream()
            .mapToInt(topic -> topic.partitions() + topic.config().size())
            .max()
            .orElse(1);
    RequestBatches.of(created, Math.max(1, RECORDS_PER_REQUEST / largest))
        .forEach(some -> create(some, wanted));
    return refusals;
  }

  /** Marks the empty topics, and lets go of one that a producer has reached first. */
  private void adopt(Map<String, TopicSpec> wanted) throws InterruptedException {
    Map<String, TopicSpec> empty = new TreeMap<>(existing);
    empty.keySet().retainAll(wanted.keySet());
    empty
        .entrySet()
        .removeIf(each -> each.getValue().copyOf() != null || refusals.containsKey(each.getKey()));
    if (!empty.isEmpty()) {
      TopicMarks.set(client, empty.keySet(), name -> requireNonNull(wanted.get(name)).origin());
      refuseUnlessEmpty(empty);
      TopicMarks.release(client, empty.keySet().stream().filter(refusals::containsKey).toList());
      empty.keySet().stream()
          .filter(name -> !refusals.containsKey(name))
          .forEach(name -> marks.put(name, requireNonNull(wanted.get(name)).origin()));
    }
  }

  private Map<String, String> config(String name, TopicSpec source, int replicas) {
    return CopiedConfig.of(
        source.config(),
        options.overrides,
        replicas,
        problem -> report.notice("Topic " + name + " is copied without a setting: " + problem));
  }

  private TopicDraft creation(String name, TopicSpec source) {
    short replicas =
        options.replicas != null ? options.replicas : (short) Math.min(brokers, source.replicas());
    if (options.replicas == null && replicas < source.replicas()) {
      report.notice(
          "The target has "
              + count(brokers, "running broker")
              + ", so topics get fewer replicas than in the source.");
    }
    Map<String, String> config = new TreeMap<>(config(name, source, replicas));
    config.put(TopicConfig.COPY_KEY, source.origin());
    return new TopicDraft(name, source.partitions(), replicas, config);
  }

  private List<ConfigEdit> changes(String name, TopicSpec topic, Map<String, String> config) {
    List<ConfigEdit> changes = new ArrayList<>();
    for (String key : CopiedConfig.changed(topic.config(), config)) {
      String current = topic.config().get(key);
      if (topic.copyOf() != null
          && !options.overrides.containsKey(key)
          && CopiedConfig.deletes(key, current, config.get(key))) {
        report.notice(
            "Topic %s keeps %s=%s in the target, because the source's value could delete records. Change it with kafka-configs.sh if you want that."
                .formatted(name, key, current));
      } else {
        changes.add(new ConfigEdit(key, config.get(key)));
      }
    }
    return changes;
  }

  private void create(List<TopicDraft> topics, Map<String, TopicSpec> wanted) {
    var results =
        client.sendToController(TopicAdminCalls.create(topics, ClusterClient.ADMIN_TIMEOUT_MS));
    results.forEach((name, error) -> {
      // If another has created it meanwhile, its leaders check the mark.
      if (error.is(ErrorCode.NONE, ErrorCode.REQUEST_TIMED_OUT, ErrorCode.TOPIC_ALREADY_EXISTS)) {
        marks.put(name, requireNonNull(wanted.get(name)).origin());
      } else {
        String hint = error.is(ErrorCode.INVALID_CONFIG) ? " --topic-config replaces a value." : "";
        refusals.put(name, error.describe("create topic " + name + " in the target") + hint);
      }
    });
  }

  private void grow(String name, int partitions) {
    var call = TopicAdminCalls.grow(name, partitions, ClusterClient.ADMIN_TIMEOUT_MS);
    AdminError error = client.sendToController(call);
    if (error.failed()) {
      report.notice(error.describe("add partitions to topic " + name + " in the target"));
    }
  }
}
