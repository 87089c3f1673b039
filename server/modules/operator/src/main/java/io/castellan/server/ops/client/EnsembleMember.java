package io.castellan.server.ops.client;

import io.castellan.server.config.HostPort;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One server of a ZooKeeper ensemble, as its {@code srvr} command reports it.
 *
 * @param id the server id, if {@code /zookeeper/config} tells which server has this address
 * @param address the client address
 * @param problem why the server does not serve clients, or null
 * @param statistics null unless the server serves clients
 */
public record EnsembleMember(
    @Nullable Long id,
    HostPort address,
    Role role,
    boolean reachable,
    @Nullable String problem,
    @Nullable Statistics statistics) {

  /** The current role of a ZooKeeper server. */
  public enum Role {
    LEADER,
    FOLLOWER,
    OBSERVER,
    STANDALONE,
    /** The ZooKeeper server has lost contact with the quorum and serves only read-only clients. */
    READ_ONLY,
    /** The ZooKeeper server is running but is not part of a quorum. */
    LOOKING,
    /** The ZooKeeper server is unreachable, or its response could not be parsed. */
    UNKNOWN;

    /** Returns the role's name for people, such as {@code read-only}. */
    public String label() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns whether a server in this role accepts sessions and writes. */
    public boolean isServing() {
      return this == LEADER || this == FOLLOWER || this == OBSERVER || this == STANDALONE;
    }
  }

  /**
   * The numbers that {@code srvr} reports.
   *
   * @param zxid the last zxid, in hexadecimal
   * @param outstanding the number of requests in progress
   */
  public record Statistics(
      String version,
      String zxid,
      double minLatencyMs,
      double avgLatencyMs,
      double maxLatencyMs,
      long connections,
      long outstanding,
      long znodes) {}

  static EnsembleMember of(
      @Nullable Long id, HostPort address, FourLetterWordClient.Response srvr) {
    if (srvr.failure() != null) {
      return new EnsembleMember(id, address, Role.UNKNOWN, false, srvr.failure(), null);
    }
    if (srvr.isNotServing()) {
      return new EnsembleMember(id, address, Role.LOOKING, true, "not part of a quorum", null);
    }
    Map<String, String> fields = new HashMap<>();
    srvr.text()
        .lines()
        .map(line -> line.split(": ", 2))
        .filter(pair -> pair.length == 2)
        .forEach(pair -> fields.put(pair[0], pair[1].strip()));
    try {
      Role role =
          Role.valueOf(fields.getOrDefault("Mode", "").toUpperCase(Locale.ROOT).replace('-', '_'));
      String problem = role.isServing() ? null : "not part of a quorum";
      return new EnsembleMember(id, address, role, true, problem, statistics(fields));
    } catch (IllegalArgumentException e) {
      return new EnsembleMember(
          id, address, Role.UNKNOWN, true, "the response to srvr is not ZooKeeper's", null);
    }
  }

  private static Statistics statistics(Map<String, String> fields) {
    String[] latency = fields.getOrDefault("Latency min/avg/max", "").split("/", -1);
    if (latency.length != 3) {
      throw new IllegalArgumentException("The latency line is missing");
    }
    return new Statistics(
        fields.getOrDefault("Zookeeper version", "").split("[-,]", 2)[0],
        fields.getOrDefault("Zxid", ""),
        Double.parseDouble(latency[0]),
        Double.parseDouble(latency[1].replace(',', '.')),
        Double.parseDouble(latency[2]),
        Long.parseLong(fields.getOrDefault("Connections", "")),
        Long.parseLong(fields.getOrDefault("Outstanding", "")),
        Long.parseLong(fields.getOrDefault("Node count", "")));
  }
}
