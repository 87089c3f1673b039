package io.castellan.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The config of an ensemble member.
 *
 * @param own this server's line
 * @param membership the config that was committed when the server stopped
 * @param proposed a newer config that was proposed and may never have been committed, or null
 * @param initLimit the ticks allowed for a learner to sync with the leader
 * @param syncLimit the ticks allowed without a message between leader and learner
 * @param listenOnAllInterfaces whether the quorum and election ports bind to all addresses
 * @param connectTimeoutMs timeout for connecting to another server's election port
 * @param severalAddresses whether a server may have more than one address
 * @param addressTimeoutMs how long one of a server's addresses is tried before the next
 * @param bindRetries how many times binding the election port is retried; 0 for unlimited
 * @param commitLogCount the number of recent transactions kept in memory for syncing learners
 * @param forceSnapshot whether learners always get a SNAP sync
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
  private static final int FAST_LEADER_ELECTION = 3;
  private static final int DEFAULT_BIND_RETRIES = 3;

  /**
   * Apache ZooKeeper keeps at least this many committed transactions in memory, even if
   * commitLogCount is lower.
   */
  private static final int MIN_COMMIT_LOG_COUNT = 500;

  /**
   * Returns the ensemble config, or null for a standalone server.
   *
   * @param myId this server's id, or null to read it from the myid file
   */
  static @Nullable ZooEnsemble of(
      Settings settings,
      Membership membership,
      @Nullable Membership proposed,
      Path dataDir,
      @Nullable Long myId,
      Consumer<String> warnings) {
    List<ServerLine> servers = membership.servers();
    boolean standalone =
        servers.isEmpty() || (servers.size() == 1 && settings.getBoolean("standaloneEnabled"));
    if (standalone) {
      return null;
    }
    int algorithm = settings.getInt("electionAlg");
    if (algorithm != FAST_LEADER_ELECTION) {
      throw new ConfigException(
          "electionAlg: "
              + algorithm
              + " is not supported. Use 3 (fast leader election), the only algorithm left in Apache"
              + " ZooKeeper too");
    }
    if (servers.stream().allMatch(ServerLine::observer)) {
      throw new ConfigException(
          "All server lines are observers. Make at least one server a participant");
    }
    if (!membership.canDecide()) {
      throw new ConfigException(
          "All voting servers have weight 0. Give at least one a positive weight");
    }
    return new ZooEnsemble(
        own(membership, dataDir, myId, warnings),
        membership,
        proposed != null && proposed.version() > membership.version() ? proposed : null,
        requiredTicks(settings, "initLimit"),
        requiredTicks(settings, "syncLimit"),
        settings.getBoolean("quorumListenOnAllIPs"),
        settings.getInt("zookeeper.cnxTimeout"),
        severalAddresses(settings, servers),
        settings.getInt(fileOrPropertyKey(settings, "multiAddress.reachabilityCheckTimeoutMs")),
        retries(settings.getInt("zookeeper.electionPortBindRetry")),
        Math.max(MIN_COMMIT_LOG_COUNT, settings.getInt("zookeeper.commitLogCount")),
        settings.getBoolean("zookeeper.forceSnapshotSync"));
  }

  private static boolean severalAddresses(Settings settings, List<ServerLine> servers) {
    if (settings.getBoolean(fileOrPropertyKey(settings, "multiAddress.enabled"))) {
      return true;
    }
    for (ServerLine server : servers) {
      if (server.addresses().size() > 1) {
        throw new ConfigException(
            "server."
                + server.id()
                + " has more than one address. Set multiAddress.enabled=true, or list only one");
      }
    }
    return false;
  }

  /**
   * Returns the number of bind retries. A negative value means the default, as in Apache ZooKeeper.
   */
  private static int retries(int configured) {
    return configured < 0 ? DEFAULT_BIND_RETRIES : configured;
  }

  private static String fileOrPropertyKey(Settings settings, String key) {
    return settings.text(key) == null ? "zookeeper." + key : key;
  }

  private static int requiredTicks(Settings settings, String key) {
    int ticks = settings.getInt(key);
    if (ticks <= 0) {
      throw new ConfigException(
          key
              + " is "
              + (ticks == 0 ? "not set" : ticks)
              + ", but an ensemble requires it to be a positive number of ticks");
    }
    return ticks;
  }

  private static ServerLine own(
      Membership membership, Path dataDir, @Nullable Long myId, Consumer<String> warnings) {
    List<Long> ids = membership.servers().stream().map(ServerLine::id).toList();
    long id = myId != null ? myId : MyIdFile.read(dataDir, ids, warnings);
    ServerLine own = membership.find(id);
    if (own == null) {
      throw new ConfigException(
          "The server id " + id + " is not the id of any server line. Use one of " + ids);
    }
    return own;
  }
}
