package io.castellan.server.zkclient;

import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.data.Acl;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One operation of a {@link ZkClient#multi}. Paths are relative to the chroot. */
public sealed interface ZkMultiOperation {

  /** Returns the path of the node that is written or checked. */
  String path();

  /** Creates a node. */
  record CreateNode(String path, byte @Nullable [] data, List<Acl> acl, CreateMode mode)
      implements ZkMultiOperation {}

  /**
   * Sets a node's data.
   *
   * @param version the expected version, or -1 for any
   */
  record SetNode(String path, byte @Nullable [] data, int version) implements ZkMultiOperation {}

  /**
   * Deletes a node.
   *
   * @param version the expected version, or -1 for any
   */
  record DeleteNode(String path, int version) implements ZkMultiOperation {}

  /**
   * Fails the multi unless a node has the expected version.
   *
   * @param version the expected version, or -1 to check only that the node exists
   */
  record CheckVersion(String path, int version) implements ZkMultiOperation {}
}
