package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Exists;
import io.castellan.zk.protocol.quorum.PacketType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a leader whose writes stall because a follower or its own disk does not respond. */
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

  @Test
  @Tag("slow")
  @RealTimers
  void leaderWhoseLogStallsLeavesUntilItsDiskResponds() throws Exception {
    CompletableFuture<Void> disk = new CompletableFuture<>();
    try (TestEnsemble ensemble = new TestEnsemble(directory, 3, 0)) {
      ensemble.startAll();
      long stalled = ensemble.awaitLeader();
      try {
        ensemble.stallLog(stalled, disk);
        Await.strictly("another leader", () -> !List.of(0L, stalled).contains(ensemble.leader()));
      } finally {
        disk.complete(null);
      }
      Await.strictly("its return", () -> ensemble.mode(stalled).equals("follower"));
      assertNull(ensemble.failure.get());
    }
  }

  /** The leader with two followers stalls last, so its step down shows that syncLimit is over. */
  @Test
  @Tag("slow")
  @RealTimers
  void leaderThatNobodyCanReplaceKeepsServingWhileItsLogStalls() throws Exception {
    CompletableFuture<Void> disk = new CompletableFuture<>();
    try (TestEnsemble sole = new TestEnsemble(directory.resolve("sole"), 1, 0);
        TestEnsemble bare = new TestEnsemble(directory.resolve("bare"), 3, 1);
        TestEnsemble full = new TestEnsemble(directory.resolve("full"), 3, 0)) {
      sole.with("standaloneEnabled", "false").with("syncLimit", "10").startAll();
      bare.with("syncLimit", "10").start(2);
      bare.start(3);
      bare.start(4);
      full.startAll();
      long replaceable = full.awaitLeader();
      try {
        sole.stallLog(sole.awaitLeader(), disk);
        bare.stallLog(bare.awaitLeader(), disk);
        full.stallLog(replaceable, disk);
        Await.strictly("the step down", () -> full.leader() != replaceable);
        assertEquals(List.of(1L, 3L), List.of(sole.leader(), bare.leader()));
      } finally {
        disk.complete(null);
      }
      sole.create(1, "/later");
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
