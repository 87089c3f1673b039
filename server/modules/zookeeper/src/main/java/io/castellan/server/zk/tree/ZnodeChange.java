package io.castellan.server.zk.tree;

import io.castellan.zk.protocol.data.Acl;
import java.util.List;

/**
 * One change that a transaction made to the data tree.
 *
 * @param kind the type of change
 * @param path the path of the changed znode
 * @param node the znode after the change, or before it if it was deleted
 * @param parentAcl the ACL of the parent, or an empty list if its children did not change
 */
public record ZnodeChange(Kind kind, String path, Znode node, List<Acl> parentAcl) {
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
