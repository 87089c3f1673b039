package io.castellan.server.zk.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.server.config.ZkRequestLimits;
import io.castellan.server.zk.auth.ZkAclChecker;
import io.castellan.server.zk.auth.ZkAuthScheme;
import io.castellan.server.zk.auth.ZkAuthSchemeRegistry;
import io.castellan.server.zk.tree.DataTreeOptions;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.message.Check;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.txn.ErrorTxn;
import io.castellan.zk.protocol.txn.MultiTxn;
import io.castellan.zk.protocol.txn.Txn;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests that the work of preparing one request is bounded and that its failure affects no other
 * request.
 */
class ZkTxnPreparerLimitsTest {
  private static final int MAX_OPS = 500;
  private static final int ACL_ENTRIES = 100;
  private static final String SCHEME = "counting";

  private final CountingScheme scheme = new CountingScheme();
  private final OutstandingZnodeChanges pending =
      new OutstandingZnodeChanges(new ZnodeTree(DataTreeOptions.DEFAULT));
  private final ZkTxnPreparer preparer =
      new ZkTxnPreparer(
          new ZkAclChecker(false, new ZkAuthSchemeRegistry(List.of(scheme))),
          session -> KeeperError.OK,
          new ZkTxnPreparerConfig(
              true,
              false,
              false,
              ZkRequestLimits.of(
                  1, name -> name.equals(ZkRequestLimits.MULTI_OPS) ? "" + MAX_OPS : null)));
  private long zxid;

  @Test
  void multiEvaluatesAclOnceWhenManyOperationsTargetSameZnode() {
    List<Acl> acl =
        IntStream.rangeClosed(1, ACL_ENTRIES)
            .mapToObj(i -> new Acl(31, new Id(SCHEME, "" + i)))
            .toList();
    prepare(OpCode.CREATE, new Create.Request("/node", null, acl, 0), "");

    MultiTxn allowed =
        assertInstanceOf(
            MultiTxn.class, prepare(OpCode.MULTI, checks("/node", MAX_OPS), "" + ACL_ENTRIES));
    assertEquals(OpCode.CHECK.code(), allowed.parts().get(MAX_OPS - 1).type());
    assertEquals(ACL_ENTRIES, scheme.comparisons);

    MultiTxn denied =
        assertInstanceOf(MultiTxn.class, prepare(OpCode.MULTI, checks("/node", 1), "stranger"));
    assertEquals(ErrorTxn.of(KeeperError.NO_AUTH), denied.parts().get(0).txn());
  }

  @Test
  void rejectsMultiWithTooManyOperations() {
    assertEquals(
        ErrorTxn.of(KeeperError.BAD_ARGUMENTS),
        prepare(OpCode.MULTI, checks("/", MAX_OPS + 1), ""));
  }

  @Test
  void unexpectedExceptionFailsOnlyTheRequestThatCausedIt() {
    Multi.Part good = new Multi.Part(OpCode.CREATE, new Create.Request("/good", null, Acl.OPEN, 0));
    Multi.Part bad =
        new Multi.Part(
            OpCode.CREATE,
            new Create.Request("/bad", null, List.of(new Acl(31, new Id(SCHEME, "throw"))), 0));
    assertEquals(
        ErrorTxn.of(KeeperError.MARSHALLING_ERROR),
        prepare(OpCode.MULTI, new Multi.Request(List.of(good, bad)), ""));
    assertNull(pending.image().find("/good"));

    prepare(OpCode.MULTI, new Multi.Request(List.of(good)), "");
    assertNotNull(pending.image().find("/good"));
  }

  private static Multi.Request checks(String path, int count) {
    return new Multi.Request(
        Collections.nCopies(count, new Multi.Part(OpCode.CHECK, new Check.Request(path, -1))));
  }

  private Txn prepare(OpCode op, Object body, String user) {
    ZkWriteRequest request = new ZkWriteRequest(1, 0, op, body, List.of(new Id(SCHEME, user)));
    return preparer.prepare(request, pending, ++zxid, 0).txn().txn();
  }

  private static final class CountingScheme implements ZkAuthScheme {
    private int comparisons;

    @Override
    public String name() {
      return SCHEME;
    }

    @Override
    public @Nullable List<Id> authenticate(byte @Nullable [] credentials, String ip) {
      return null;
    }

    @Override
    public boolean isValid(String id) {
      if (id.equals("throw")) {
        throw new IllegalStateException("injected failure");
      }
      return true;
    }

    @Override
    public boolean matches(String clientId, String aclId) {
      comparisons++;
      return clientId.equals(aclId);
    }

    @Override
    public boolean isAuthenticated() {
      return true;
    }
  }
}
