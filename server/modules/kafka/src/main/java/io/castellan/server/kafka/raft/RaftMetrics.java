package io.castellan.server.kafka.raft;

import io.castellan.server.kafka.raft.core.ReplicaKey;
import io.castellan.server.kafkaclient.ClientTraffic;
import io.castellan.server.lane.Clock;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import io.castellan.server.metrics.WindowedSensor;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Supplier;

/**
 * Apache Kafka's {@code raft-metrics} and {@code raft-channel-metrics}. The lane records, and any
 * thread reads.
 */
final class RaftMetrics {
  private static final MBeanNamePrefix TYPE = new MBeanNamePrefix("kafka.server", "raft-metrics");

  /** Strimzi's rules for jmx_exporter drop the hyphen of this MBean's type. */
  private static final String STRIMZI_PREFIX = "kafka_server_raftmetrics_";

  private record Append(long endOffset, long timeMs) {}

  private final Clock clock;
  private final WindowedSensor commitLatency;
  private final WindowedSensor electionLatency;
  private final WindowedSensor appended;
  private final WindowedSensor fetched;
  private final WindowedSensor busySeconds;
  private final ArrayDeque<Append> uncommitted = new ArrayDeque<>();
  private long leaderlessSinceMs;

  RaftMetrics(Clock clock) {
    this.clock = clock;
    commitLatency = new WindowedSensor(clock);
    electionLatency = new WindowedSensor(clock);
    appended = new WindowedSensor(clock);
    fetched = new WindowedSensor(clock);
    busySeconds = new WindowedSensor(clock);
    leaderlessSinceMs = clock.monotonicMs();
  }

  void onAppend(int records, long endOffset) {
    appended.record(records);
    uncommitted.add(new Append(endOffset, clock.monotonicMs()));
  }

  /** Records what changed between two states, and how long the step between them took. */
  void onStep(QuorumStatus before, QuorumStatus after, long busyNanos) {
    long nowMs = clock.monotonicMs();
    busySeconds.record(busyNanos / 1e9);
    if (!before.leader().equals(after.leader())) {
      uncommitted.clear();
      if (before.leader().hasLeader()) {
        leaderlessSinceMs = nowMs;
      } else if (after.leader().hasLeader()) {
        electionLatency.record((double) (nowMs - leaderlessSinceMs));
      }
    }
    if (!after.state().equals("leader") && after.logEnd().offset() > before.logEnd().offset()) {
      fetched.record((double) (after.logEnd().offset() - before.logEnd().offset()));
    }
    for (Append first;
        (first = uncommitted.peek()) != null && first.endOffset <= after.highWatermark(); ) {
      commitLatency.record((double) (nowMs - uncommitted.remove().timeMs));
    }
  }

  void declare(
      MetricRegistry registry,
      Supplier<QuorumStatus> status,
      String listener,
      ClientTraffic traffic) {
    declareTraffic(registry.forOne(traffic, MetricLabels.NONE));
    String stateHelp = "This node's state in the metadata quorum";
    registry
        .forEach(
            () -> List.of(status.get().state()), state -> MetricLabels.of("current_state", state))
        .gauge(MetricDescriptor.of(STRIMZI_PREFIX + "current_state", stateHelp), state -> 1);
    PerEntityMetrics<?> mbean = registry.forOne(this, MetricLabels.NONE);
    mbean.gauge(TYPE.attribute("current-state", stateHelp).jmxOnly(), _ -> status.get().state());
    mbean.gauge(
        TYPE.attribute("current-vote-directory-id", "The directory that this node voted for")
            .jmxOnly(),
        _ -> vote(status.get()).directoryId().toString());
    gauge(
        mbean,
        "current-leader",
        "The quorum's leader, or -1",
        () -> status.get().leader().leaderId());
    gauge(
        mbean,
        "current-vote",
        "The node that this one voted for, or -1",
        () -> vote(status.get()).id());
    gauge(mbean, "current-epoch", "The quorum's epoch", () -> status.get().leader().epoch());
    gauge(
        mbean,
        "high-watermark",
        "The metadata log's high watermark, or -1",
        () -> status.get().highWatermark());
    gauge(
        mbean,
        "log-end-offset",
        "The metadata log's end offset",
        () -> status.get().logEnd().offset());
    gauge(
        mbean,
        "log-end-epoch",
        "The epoch of the metadata log's last record",
        () -> status.get().logEnd().epoch());
    gauge(mbean, "number-of-voters", "Voters of the quorum", () -> status.get().voters().size());
    gauge(
        mbean,
        "number-of-observers",
        "Observers that fetch from this node",
        () -> status.get().observers());
    gauge(
        mbean,
        "uncommitted-voter-change",
        "1 while a change of the voters is not committed",
        () -> status.get().voterChangePending() ? 1 : 0);
    gauge(
        mbean,
        "number-unknown-voter-connections",
        "Voters without an address on the controller listener",
        () ->
            status.get().voters().voters().stream()
                .filter(v -> !v.endpoints().containsKey(listener))
                .count());
    gauge(
        mbean,
        "commit-latency-avg",
        "Mean milliseconds from append to commit",
        commitLatency::average);
    gauge(
        mbean, "commit-latency-max", "Most milliseconds from append to commit", commitLatency::max);
    gauge(
        mbean,
        "election-latency-avg",
        "Mean milliseconds without a leader",
        electionLatency::average);
    gauge(
        mbean, "election-latency-max", "Most milliseconds without a leader", electionLatency::max);
    gauge(
        mbean,
        "append-records-rate",
        "Records appended per second as the leader",
        appended::perSecond);
    gauge(
        mbean,
        "fetch-records-rate",
        "Records fetched per second from the leader",
        fetched::perSecond);
    gauge(
        mbean,
        "poll-idle-ratio-avg",
        "Share of the time without work for the quorum",
        () -> Math.max(0, 1 - busySeconds.perSecond()));
  }

  private static void gauge(
      PerEntityMetrics<?> mbean, String name, String help, Supplier<Number> value) {
    mbean.gauge(
        TYPE.attribute(name, help).withAlias(STRIMZI_PREFIX + name.replace('-', '_')),
        _ -> value.get().doubleValue());
  }

  private static void declareTraffic(PerEntityMetrics<ClientTraffic> mbean) {
    mbean.counter(
        channel("request-total", "Raft requests sent to controllers"), "", ClientTraffic::requests);
    mbean.counter(
        channel("response-total", "Responses to those requests"), "", ClientTraffic::responses);
    mbean.counter(
        channel("outgoing-byte-total", "Bytes of those requests"), "", ClientTraffic::sentBytes);
    mbean.counter(
        channel("incoming-byte-total", "Bytes of their responses"),
        "",
        ClientTraffic::receivedBytes);
  }

  private static MetricDescriptor channel(String name, String help) {
    return new MBeanNamePrefix("kafka.server", "raft-channel-metrics")
        .attribute(name, help)
        .withPrometheusName("kafka_server_raftchannelmetrics_" + name.replace('-', '_'));
  }

  private static ReplicaKey vote(QuorumStatus status) {
    return status.voted() == null ? ReplicaKey.of(-1) : status.voted();
  }
}
