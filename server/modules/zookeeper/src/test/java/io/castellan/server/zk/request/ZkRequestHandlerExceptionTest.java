package io.castellan.server.zk.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Sync;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that an unexpected exception in a request handler does not stop the ensemble lane. */
class ZkRequestHandlerExceptionTest {
  private final DeterministicZkServer server = new DeterministicZkServer();

  @Test
  void failingReadReturnsErrorAndKeepsConnectionOpen() {
    DeterministicZkServer.TestClient client = server.connect().open(10_000);
    client.send(1, OpCode.SYNC, new FailingRead(), new Sync.Request("/")::write);
    client.ping();
    server.runUntilIdle();
    assertEquals(
        List.of(KeeperError.MARSHALLING_ERROR.code(), KeeperError.OK.code()), client.errors());
    assertFalse(client.closed);
  }

  @Test
  void exceptionWhileRespondingToCommittedWriteClosesConnection() {
    DeterministicZkServer.TestClient client = server.connect().open(10_000);
    DeterministicZkServer.TestClient other = server.connect().open(10_000);
    client.send(
        1,
        OpCode.CREATE,
        new FailingWrite(),
        new Create.Request("/node", null, Acl.OPEN, 0)::write);
    server.runUntilIdle();
    assertEquals(List.of(), client.errors());
    assertTrue(client.closed);
    assertNotNull(server.ensemble.tree().image().find("/node"));

    other.ping();
    server.runUntilIdle();
    assertEquals(List.of(KeeperError.OK.code()), other.errors());
  }

  private static final class FailingRead implements ZkReadRequestHandler<Sync.Request> {
    @Override
    public Sync.Request decode(JuteReader reader) {
      return Sync.Request.read(reader);
    }

    @Override
    public String shortName() {
      return "SYNC";
    }

    @Override
    public ZkResponseBody handle(Sync.Request request, ZkServerCnxn client) {
      throw new IllegalStateException("injected failure");
    }
  }

  private static final class FailingWrite implements ZkWriteRequestHandler<Create.Request> {
    @Override
    public Create.Request decode(JuteReader reader) {
      return Create.Request.read(reader);
    }

    @Override
    public String shortName() {
      return "CREA";
    }

    @Override
    public ZkResponseBody buildResponse(Create.Request request, PreparedZkTxn prepared) {
      throw new IllegalStateException("injected failure");
    }
  }
}
