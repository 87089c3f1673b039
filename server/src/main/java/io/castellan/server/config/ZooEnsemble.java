package io.castellan.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What a member of an ensemble goes by.
 *
 * @param own this server's line
 * @param membership the configuration that was in force when the server ended
 * @param proposed a later one that was proposed by then, and perhaps never came to be; or null
 * @param initLimit ticks until a member has its leader's history
 * @param syncLimit ticks for which a leader and a learner may not hear from each other
 * @param listenOnAllInterfaces whether the ports for other servers are open on all addresses
 * @param connectTimeoutMs how long it may take to reach another election port
 * @param severalAddresses whether a server may have more than one
 * @param addressTimeoutMs how long one of several addresses is tried before the next
 * @param bindRetries how often the election port is tried again, 0 for as often as it takes
 * @param commitLogCount how many of the last transactions are kept for learners
 * @param forceSnapshot whether learners always get the whole state
 */
public record ZooEnsemble(
    ServerLine own,
    Membership membership,
    @Nullable Membership proposed,
    int initLimit,
    int syncLimit,
    boolean listenOnAllInterfaces,
    int connectTimeoutMs,
    boolean severalAddresses,
    int addressTimeoutMs,
    int bindRetries,
    int commitLogCount,
    boolean forceSnapshot) {
  private static final int ONLY_ELECTION = 3;
  private static final int USUAL_RETRIES = 3;

  /** The fewest that stock keeps, whatever it is told. */
  private static final int LEAST_COMMIT_LOG = 500;

  /** The ensemble that the lines name, or null when they name a server alone. */
  static @Nullable ZooEnsemble of(
      Settings settings,
      Membership membership,
      @Nullable Membership proposed,
      Path dataDir,
      Consumer<String> warnings) {
    List<ServerLine> servers = membership.servers();
    boolean alone =
        servers.isEmpty() || (servers.size() == 1 && settings.getBoolean("standaloneEnabled"));
    if (alone) {
      return null;
    }
    int algorithm = settings.getInt("electionAlg");
    if (algorithm != ONLY_ELECTION) {
      throw new ConfigException(
          "electionAlg: " + algorithm + " (expected: 3; the others are gone, from stock too)");
    }
    if (servers.stream().allMatch(ServerLine::observer)) {
      throw new ConfigException(
          "server lines: observers only (expected: at least one participant)");
    }
    if (!membership.canDecide()) {
      throw new ConfigException(
          "weight lines: 0 for all who vote (expected: more for one at least)");
    }
    return new ZooEnsemble(
        own(membership, dataDir, warnings),
        membership,
        proposed != null && proposed.version() > membership.version() ? proposed : null,
        limit(settings, "initLimit"),
        limit(settings, "syncLimit"),
        settings.getBoolean("quorumListenOnAllIPs"),
        settings.getInt("zookeeper.cnxTimeout"),
        severalAddresses(settings, servers),
        settings.getInt(inFileOrProperty(settings, "multiAddress.reachabilityCheckTimeoutMs")),
        retries(settings.getInt("zookeeper.electionPortBindRetry")),
        Math.max(LEAST_COMMIT_LOG, settings.getInt("zookeeper.commitLogCount")),
        settings.getBoolean("zookeeper.forceSnapshotSync"));
  }

  private static boolean severalAddresses(Settings settings, List<ServerLine> servers) {
    if (settings.getBoolean(inFileOrProperty(settings, "multiAddress.enabled"))) {
      return true;
    }
    for (ServerLine server : servers) {
      if (server.addresses().size() > 1) {
        throw new ConfigException(
            "server." + server.id() + ": several addresses (expected: multiAddress.enabled=true)");
      }
    }
    return false;
  }

  /** What cannot be is as if it were not there, as in stock. */
  private static int retries(int told) {
    return told < 0 ? USUAL_RETRIES : told;
  }

  private static String inFileOrProperty(Settings settings, String key) {
    return settings.text(key) == null ? "zookeeper." + key : key;
  }

  private static int limit(Settings settings, String key) {
    int ticks = settings.getInt(key);
    if (ticks <= 0) {
      throw new ConfigException(
          key
              + ": "
              + (ticks == 0 ? "not set" : ticks)
              + " (expected: a number of ticks, as several servers need it)");
    }
    return ticks;
  }

  private static ServerLine own(Membership membership, Path dataDir, Consumer<String> warnings) {
    List<Long> ids = membership.servers().stream().map(ServerLine::id).toList();
    return Objects.requireNonNull(membership.find(MyId.read(dataDir, ids, warnings)));
  }
}
