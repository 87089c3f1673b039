package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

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
class StandstillTest {
  private static final int LIMIT = 10;
  private static final int PING_XID = -2;

  @TempDir Path directory;

  /**
   * If the server stopped reading from idle clients, their pings would be missed and their sessions
   * would expire.
   */
  @Test
  void servesIdleClientsWhileOutstandingLimitIsExceeded() throws Exception {
    try (TestEnsemble ensemble =
            new TestEnsemble(directory, 2, 0)
                .with("globalOutstandingLimit", String.valueOf(LIMIT))
                .with("syncLimit", "1000");
        PlayedFollower follower = new PlayedFollower(ensemble, 1, 2)) {
      follower.follow();
      ensemble.await("the leader to serve clients", () -> ensemble.mode(2).equals("leader"));
      try (RawClient busy = connected(ensemble, follower);
          RawClient idle = connected(ensemble, follower)) {
        for (int i = 0; i <= LIMIT; i++) {
          busy.send(i + 1, OpCode.CREATE, new Create.Request("/" + i, null, Acl.OPEN, 0)::write);
          follower.hear(PacketType.PROPOSAL);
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

  private static RawClient connected(TestEnsemble ensemble, PlayedFollower follower)
      throws IOException {
    RawClient client = new RawClient(ensemble.port(2));
    client.send(new Connect.Request(0, 0, 4000, 0, new byte[16], false)::write);
    follower.say(PacketType.ACK, follower.hear(PacketType.PROPOSAL).zxid(), new byte[0]);
    client.receiveConnected();
    return client;
  }
}
