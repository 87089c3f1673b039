package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.testing.Await;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Exists;
import io.castellan.zk.protocol.quorum.PacketType;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a leader whose writes stall because a follower does not acknowledge proposals. */
class StalledQuorumTest {
  private static final int OUTSTANDING_LIMIT = 10;
  private static final int PING_XID = -2;

  @TempDir Path directory;

  /**
   * If the server stopped reading from idle clients, their pings would be missed and their sessions
   * would expire.
   */
  @Test
  void idleClientCanStillReadWhenGlobalOutstandingLimitIsExceeded() throws Exception {
    try (TestEnsemble ensemble =
            new TestEnsemble(directory, 2, 0)
                .with("globalOutstandingLimit", String.valueOf(OUTSTANDING_LIMIT))
                .with("syncLimit", "1000");
        ScriptedZabFollower follower = new ScriptedZabFollower(ensemble, 1, 2)) {
      follower.follow();
      Await.strictly("the leader to serve clients", () -> ensemble.mode(2).equals("leader"));
      try (RawZkClient busy = connect(ensemble, follower);
          RawZkClient idle = connect(ensemble, follower)) {
        for (int i = 0; i <= OUTSTANDING_LIMIT; i++) {
          busy.send(i + 1, OpCode.CREATE, new Create.Request("/" + i, null, Acl.OPEN, 0)::write);
          follower.receive(PacketType.PROPOSAL);
        }
        for (int i = 1; i <= 3; i++) {
          idle.send(PING_XID, OpCode.PING, nothing -> {});
          assertEquals(PING_XID, idle.receive().header().xid());
          idle.send(i, OpCode.EXISTS, new Exists.Request("/", false)::write);
          assertEquals(i, idle.receive().header().xid());
        }
      }
      assertNull(ensemble.failure.get());
    }
  }

  private static RawZkClient connect(TestEnsemble ensemble, ScriptedZabFollower follower)
      throws IOException {
    RawZkClient client = new RawZkClient(ensemble.port(2));
    client.send(new Connect.Request(0, 0, 4000, 0, new byte[16], false)::write);
    follower.send(PacketType.ACK, follower.receive(PacketType.PROPOSAL).zxid(), new byte[0]);
    client.receiveConnectResponse();
    return client;
  }
}
