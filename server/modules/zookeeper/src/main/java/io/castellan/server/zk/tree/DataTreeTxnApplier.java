package io.castellan.server.zk.tree;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.txn.CheckVersionTxn;
import io.castellan.zk.protocol.txn.CloseSessionTxn;
import io.castellan.zk.protocol.txn.CreateContainerTxn;
import io.castellan.zk.protocol.txn.CreateSessionTxn;
import io.castellan.zk.protocol.txn.CreateTtlTxn;
import io.castellan.zk.protocol.txn.CreateTxn;
import io.castellan.zk.protocol.txn.DeleteTxn;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.MultiTxn;
import io.castellan.zk.protocol.txn.SetAclTxn;
import io.castellan.zk.protocol.txn.SetDataTxn;
import io.castellan.zk.protocol.txn.Txn;
import io.castellan.zk.protocol.txn.TxnHeader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies a transaction to the data tree. The same code runs on the leader that prepared the
 * transaction, on learners, and during log replay.
 */
public final class DataTreeTxnApplier {
  private DataTreeTxnApplier() {}

  /**
   * Applies a transaction to the data tree through the given editor.
   *
   * @param ephemerals the index of the ephemeral znodes in the committed tree
   */
  public static void apply(
      DataTreeEditor editor,
      TxnHeader header,
      Txn txn,
      AclInterner acls,
      EphemeralIndex ephemerals) {
    if (txn instanceof MultiTxn multi) {
      // If any operation is an error, the whole multi failed and nothing is applied.
      if (multi.parts().stream().noneMatch(part -> part.txn() instanceof ErrorTxn)) {
        for (MultiTxn.Part part : multi.parts()) {
          apply(editor, header, part.txn(), acls, ephemerals);
        }
      }
    } else if (txn instanceof CreateTxn create) {
      long owner = create.ephemeral() ? header.sessionId() : 0;
      create(
          editor,
          header,
          create.path(),
          create.data(),
          create.acl(),
          owner,
          create.parentCversion(),
          acls);
    } else if (txn instanceof CreateContainerTxn create) {
      create(
          editor,
          header,
          create.path(),
          create.data(),
          create.acl(),
          ZnodeType.CONTAINER_OWNER,
          create.parentCversion(),
          acls);
    } else if (txn instanceof CreateTtlTxn create) {
      create(
          editor,
          header,
          create.path(),
          create.data(),
          create.acl(),
          ZnodeType.ttlOwner(create.ttlMs()),
          create.parentCversion(),
          acls);
    } else if (txn instanceof DeleteTxn delete) {
      editor.delete(delete.path(), header.zxid());
    } else if (txn instanceof SetDataTxn set) {
      editor.setData(set.path(), set.data(), set.version(), header.zxid(), header.timeMs());
    } else if (txn instanceof SetAclTxn set) {
      editor.setAcl(set.path(), acls.intern(set.acl()), set.version());
    } else if (txn instanceof CloseSessionTxn close) {
      closeSession(editor, header, close.pathsToDelete(), ephemerals);
    } else if (!(txn instanceof CheckVersionTxn
        || txn instanceof CreateSessionTxn
        || txn instanceof ErrorTxn)) {
      throw new IllegalStateException(
          "Cannot apply a transaction of " + txn.getClass() + ": unknown transaction type");
    }
  }

  private static void create(
      DataTreeEditor editor,
      TxnHeader header,
      String path,
      byte @Nullable [] data,
      List<Acl> acl,
      long owner,
      int loggedParentCversion,
      AclInterner acls) {
    int parentCversion = loggedParentCversion;
    if (parentCversion == CreateTxn.ONE_MORE) {
      Znode parent = editor.image().find(ImmutableDataTree.parentOf(path));
      parentCversion = parent == null ? 0 : parent.cversion() + 1;
    }
    editor.create(
        path, data, acls.intern(acl), owner, parentCversion, header.zxid(), header.timeMs());
  }

  /**
   * Deletes a closing session's ephemeral znodes: those listed in the closeSession transaction, and
   * any others that the session owns in this server's tree (ZOOKEEPER-3145).
   */
  private static void closeSession(
      DataTreeEditor editor,
      TxnHeader header,
      @Nullable List<String> pathsToDelete,
      EphemeralIndex ephemerals) {
    if (pathsToDelete != null) {
      // Whoever owns them: a fuzzy snapshot can hold a later znode of the same path, or none.
      pathsToDelete.forEach(path -> editor.delete(path, header.zxid()));
    }
    for (String path : ephemerals.of(header.sessionId())) {
      Znode node = editor.image().find(path);
      if (node != null && node.ephemeralOwner() == header.sessionId()) {
        editor.delete(path, header.zxid());
      }
    }
  }
}
