package io.castellan.server.config;

import io.castellan.kafka.protocol.Uuid;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The settings of a node whose metadata is in a KRaft log, and the identity that is stored in its
 * directories. The identity is complete before a broker or a controller starts.
 *
 * @param clusterId empty until the directories are formatted
 * @param directoryIds the {@code directory.id} of each usable directory by its absolute path
 * @param metadataDir {@code metadata.log.dir}, or the first log directory
 * @param staticVoters {@code controller.quorum.voters} by node id; empty with dynamic voters
 * @param bootstrapServers {@code controller.quorum.bootstrap.servers}
 * @param listeners the controller listeners, which {@link BrokerConfig#listeners} does not have
 */
public record KraftSettings(
    int nodeId,
    boolean isBroker,
    boolean isController,
    String clusterId,
    Map<Path, Uuid> directoryIds,
    Path metadataDir,
    Map<Integer, HostPort> staticVoters,
    List<HostPort> bootstrapServers,
    ControllerListenerSettings listeners,
    Quorum quorum,
    Session session,
    MetadataLog log) {

  /** The {@code controller.quorum.*} keys that tune Raft. */
  public record Quorum(
      boolean autoJoin,
      int electionTimeoutMs,
      int electionBackoffMaxMs,
      int fetchTimeoutMs,
      int requestTimeoutMs,
      int retryBackoffMs) {
    /** Reads the keys. */
    public static Quorum of(Settings settings) {
      return new Quorum(
          settings.getBoolean("controller.quorum.auto.join.enable"),
          positive(settings, "controller.quorum.election.timeout.ms"),
          settings.getInt("controller.quorum.election.backoff.max.ms"),
          positive(settings, "controller.quorum.fetch.timeout.ms"),
          positive(settings, "controller.quorum.request.timeout.ms"),
          settings.getInt("controller.quorum.retry.backoff.ms"));
    }
  }

  /**
   * The keys of a broker's registration with the controller.
   *
   * @param timeoutMs {@code broker.session.timeout.ms}, which the controller applies
   * @param dirFailureTimeoutMs how long a broker may fail to report an offline log directory
   * @param cordonedDirs the absolute paths of the log directories that take no new replicas
   */
  public record Session(
      int heartbeatIntervalMs,
      int timeoutMs,
      int registrationTimeoutMs,
      long dirFailureTimeoutMs,
      Set<Path> cordonedDirs) {
    /** Reads the keys, of which {@code cordoned.log.dirs} is dynamic. */
    public static Session of(Settings settings) {
      CordonSettings.check(settings);
      return new Session(
          positive(settings, "broker.heartbeat.interval.ms"),
          positive(settings, "broker.session.timeout.ms"),
          positive(settings, "initial.broker.registration.timeout.ms"),
          settings.getLong("log.dir.failure.timeout.ms"),
          CordonSettings.dirs(settings));
    }
  }

  /**
   * The {@code metadata.log.*} and {@code metadata.max.*} keys.
   *
   * @param retentionBytes the size of the log and its snapshots, or negative for no limit
   * @param retentionMs the age of the oldest snapshot, or negative for no limit
   * @param snapshotBytes the bytes of records between snapshots
   * @param snapshotIntervalMs the time between snapshots, or 0 for no limit
   * @param idleIntervalMs the time between an idle leader's no-op records, or 0 for none
   */
  public record MetadataLog(
      int segmentBytes,
      long segmentMs,
      long retentionBytes,
      long retentionMs,
      long snapshotBytes,
      long snapshotIntervalMs,
      int idleIntervalMs) {
    /** Reads the keys. */
    public static MetadataLog of(Settings settings) {
      String internal = "internal.metadata.log.segment.bytes";
      return new MetadataLog(
          positive(settings, settings.isSet(internal) ? internal : "metadata.log.segment.bytes"),
          settings.getLong("metadata.log.segment.ms"),
          settings.getLong("metadata.max.retention.bytes"),
          settings.getLong("metadata.max.retention.ms"),
          settings.getLong("metadata.log.max.record.bytes.between.snapshots"),
          settings.getLong("metadata.log.max.snapshot.interval.ms"),
          settings.getInt("metadata.max.idle.interval.ms"));
    }
  }

  /** Returns the id of the metadata directory, which together with the node id names a voter. */
  public Uuid metadataDirectoryId() {
    return Objects.requireNonNull(directoryIds.get(metadataDir), "The node is not formatted");
  }

  /** Returns the name of the listener on which controllers are reached. */
  public String controllerListener() {
    return listeners.names().get(0);
  }

  /**
   * Returns the address that this controller advertises for each of its listeners, the first
   * listener first. The map is empty on a broker-only node. May block on a DNS lookup.
   */
  public Map<String, HostPort> advertisedEndpoints() {
    Map<String, HostPort> endpoints = new LinkedHashMap<>();
    for (String name : isController ? listeners.names() : List.<String>of()) {
      Stream.concat(listeners.advertised().stream(), listeners.bound().stream())
          .filter(endpoint -> endpoint.name().equals(name))
          .findFirst()
          .ifPresent(found -> endpoints.put(name, new HostPort(hostOf(found), found.port())));
    }
    return Collections.unmodifiableMap(endpoints);
  }

  private String hostOf(Endpoint endpoint) {
    if (!Set.of("", "0.0.0.0", "::").contains(endpoint.host())) {
      return endpoint.host();
    }
    HostPort asVoter = staticVoters.get(nodeId);
    if (asVoter != null) {
      return asVoter.host();
    }
    try {
      return InetAddress.getLocalHost().getCanonicalHostName();
    } catch (UnknownHostException e) {
      return "localhost";
    }
  }

  private static int positive(Settings settings, String key) {
    int value = settings.getInt(key);
    if (value < 1) {
      throw new ConfigException(key + ": " + value + " is too low. Use a value of at least 1");
    }
    return value;
  }
}
