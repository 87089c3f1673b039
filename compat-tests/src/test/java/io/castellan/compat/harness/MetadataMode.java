package io.castellan.compat.harness;

/**
 * Selects where the launchers' brokers keep their metadata: in ZooKeeper, or with {@code
 * -Dcastellan.metadata=kraft} in a KRaft quorum. The tests are the same; see {@link KraftStandIn}.
 */
public final class MetadataMode {
  private MetadataMode() {}

  public static boolean isKraft() {
    return System.getProperty("castellan.metadata", "").equals("kraft");
  }

  public static boolean isZooKeeper() {
    return !isKraft();
  }
}
