package io.castellan.compat.client;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.GroupRebalanceConfig;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.internals.AbstractCoordinator;
import org.apache.kafka.clients.consumer.internals.ConsumerNetworkClient;
import org.apache.kafka.common.internals.ClusterResourceListeners;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocolCollection;
import org.apache.kafka.common.message.JoinGroupResponseData.JoinGroupResponseMember;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Timer;
import org.apache.kafka.common.utils.internals.LogContext;

/**
 * A Kafka group member that uses the group protocol for leader election instead of partition
 * assignment, as schema registries do. The member with the lowest name is elected as the only
 * writer. It uses the protocol type {@code sr} and the same base class as schema registries.
 */
final class SchemaRegistryLeaderElector extends AbstractCoordinator {
  private static final int MAX_IN_FLIGHT = 100;

  private final String name;
  private String elected = "";

  private SchemaRegistryLeaderElector(
      String name, ConsumerConfig config, LogContext log, Metrics metrics, Metadata metadata) {
    super(
        new GroupRebalanceConfig(config, GroupRebalanceConfig.ProtocolType.CONSUMER),
        log,
        client(config, log, metrics, metadata),
        metrics,
        "election",
        Time.SYSTEM);
    this.name = name;
  }

  private static ConsumerNetworkClient client(
      ConsumerConfig config, LogContext log, Metrics metrics, Metadata metadata) {
    List<String> bootstrap = config.getList("bootstrap.servers");
    ClientUtils.maybeBootstrapMetadataSynchronously(config, bootstrap, metadata);
    return new ConsumerNetworkClient(
        log,
        ClientUtils.createNetworkClient(
            config,
            bootstrap,
            metrics,
            "election",
            log,
            new ApiVersions(),
            Time.SYSTEM,
            MAX_IN_FLIGHT,
            metadata,
            null,
            null),
        metadata,
        Time.SYSTEM,
        100,
        30_000,
        500);
  }

  /** Creates a member, which joins the group on the first {@link #poll}. */
  static SchemaRegistryLeaderElector of(String bootstrap, String group, String name) {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers",
            bootstrap,
            "group.id",
            group,
            "session.timeout.ms",
            "6000",
            "heartbeat.interval.ms",
            "500",
            "key.deserializer",
            ByteArrayDeserializer.class,
            "value.deserializer",
            ByteArrayDeserializer.class);
    LogContext log = new LogContext();
    return new SchemaRegistryLeaderElector(
        name,
        new ConsumerConfig(config),
        log,
        new Metrics(),
        new Metadata(100, 1_000, 300_000, log, new ClusterResourceListeners()));
  }

  /**
   * Joins the group if necessary and sends heartbeats. Returns whether the group has elected this
   * member as the schema registry's only writer.
   */
  boolean poll() {
    ensureActiveGroup();
    pollHeartbeat(time.milliseconds());
    client.poll(time.timer(0));
    return elected.equals(name);
  }

  @Override
  protected String protocolType() {
    return "sr";
  }

  @Override
  protected JoinGroupRequestProtocolCollection metadata() {
    JoinGroupRequestProtocolCollection protocols = new JoinGroupRequestProtocolCollection();
    protocols.add(
        new JoinGroupRequestProtocol()
            .setName("v0")
            .setMetadata(name.getBytes(StandardCharsets.UTF_8)));
    return protocols;
  }

  @Override
  protected boolean onJoinPrepare(Timer timer, int generation, String memberId) {
    elected = "";
    return true;
  }

  @Override
  protected Map<String, ByteBuffer> onLeaderElected(
      String leaderId,
      String protocol,
      List<JoinGroupResponseMember> members,
      boolean skipAssignment) {
    String first =
        members.stream()
            .map(member -> new String(member.metadata(), StandardCharsets.UTF_8))
            .min(String::compareTo)
            .orElseThrow();
    Map<String, ByteBuffer> assignments = new HashMap<>();
    for (JoinGroupResponseMember member : members) {
      assignments.put(member.memberId(), ByteBuffer.wrap(first.getBytes(StandardCharsets.UTF_8)));
    }
    return assignments;
  }

  @Override
  protected void onJoinComplete(
      int generation, String memberId, String protocol, ByteBuffer assignment) {
    elected = StandardCharsets.UTF_8.decode(assignment).toString();
  }
}
