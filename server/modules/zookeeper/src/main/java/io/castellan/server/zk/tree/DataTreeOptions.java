package io.castellan.server.zk.tree;

/**
 * The options that control a data tree's digest and znode types.
 *
 * @param digestEnabled whether the tree digest is maintained ({@code zookeeper.digest.enabled})
 * @param extendedTypesEnabled whether TTL znodes are enabled ({@code
 *     zookeeper.extendedTypesEnabled}); otherwise a top byte of 0xff in ephemeralOwner has no
 *     special meaning
 * @param emulate353TtlNodes whether TTL znodes written by ZooKeeper 3.5.3 are recognized ({@code
 *     zookeeper.emulate353TTLNodes}); new ones are always written in the later format
 */
public record DataTreeOptions(
    boolean digestEnabled, boolean extendedTypesEnabled, boolean emulate353TtlNodes) {
  /** The data tree options that match Apache ZooKeeper's defaults. */
  public static final DataTreeOptions DEFAULT = new DataTreeOptions(true, false, false);
}
