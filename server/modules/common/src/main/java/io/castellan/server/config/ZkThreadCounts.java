package io.castellan.server.config;

/** The ZooKeeper server's thread counts. */
public final class ZkThreadCounts {
  private static final String EVENT_LOOPS = "zookeeper.castellan.network.threads";

  private ZkThreadCounts() {}

  /**
   * Returns the number of event loops of the ZooKeeper server. By default it gets fewer per core
   * than the broker, because its event loops only decode, encode and encrypt, and a single lane
   * owns the data tree.
   */
  public static int eventLoops(Settings settings) {
    int cores = Runtime.getRuntime().availableProcessors();
    return settings.isSet(EVENT_LOOPS)
        ? settings.getInt(EVENT_LOOPS)
        : Math.max(1, Math.max(Math.min(4, cores / 2), cores / 4));
  }
}
