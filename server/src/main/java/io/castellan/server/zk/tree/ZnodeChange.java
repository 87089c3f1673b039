package io.castellan.server.zk.tree;

/**
 * One change that a transaction made to the data tree.
 *
 * @param kind the type of change
 * @param path the path of the changed znode
 * @param node the znode after the change, or before it if it was deleted
 * @param parent the parent after the change, or the znode itself if the parent did not change
 */
public record ZnodeChange(Kind kind, String path, Znode node, Znode parent) {
  /** The type of a znode change. */
  public enum Kind {
    /** The znode was created. */
    CREATED,
    /** The znode was deleted. */
    DELETED,
    /** The znode's data was replaced. */
    DATA_SET,
    /** The znode's ACL was replaced. */
    ACL_SET
  }
}
