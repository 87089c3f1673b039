package io.castellan.server.zk.zab;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.tree.ZnodeTree;

/** Invariant: an ephemeral node is deleted in the same transaction that closes its session. */
final class EphemeralOwnerInvariant {
  private EphemeralOwnerInvariant() {}

  static void check(long server, ZnodeTree tree) {
    for (long session : tree.ephemerals().bySession().keySet()) {
      assertTrue(
          tree.sessions().containsKey(session),
          () ->
              "server "
                  + server
                  + " has ephemeral nodes of session "
                  + session
                  + ", which is closed");
    }
  }
}
