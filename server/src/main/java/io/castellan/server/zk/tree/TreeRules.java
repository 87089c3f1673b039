package io.castellan.server.zk.tree;

/**
 * The options that control a data tree's digest and znode types.
 *
 * @param digesting whether the tree digest is maintained ({@code zookeeper.digest.enabled})
 * @param extendedTypes whether TTL znodes are enabled ({@code zookeeper.extendedTypesEnabled});
 *     otherwise a top byte of 0xff in ephemeralOwner has no special meaning
 * @param ttlNodesOf353 whether TTL znodes written by ZooKeeper 3.5.3 are recognized ({@code
 *     zookeeper.emulate353TTLNodes}); new ones are always written in the later format
 */
public record TreeRules(boolean digesting, boolean extendedTypes, boolean ttlNodesOf353) {
  /** Apache ZooKeeper's defaults. */
  public static final TreeRules DEFAULT = new TreeRules(true, false, false);
}
