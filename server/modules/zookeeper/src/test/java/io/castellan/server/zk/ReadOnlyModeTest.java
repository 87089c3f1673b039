package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.List;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.NotReadOnlyException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.ZooKeeper.States;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests read-only mode on a server that has lost its quorum. */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
class ReadOnlyModeTest {
  @Test
  @Tag("slow")
  void servesReadOnlyClientsWithoutQuorum(@TempDir Path directory) throws Exception {
    try (TestEnsemble ensemble =
        new TestEnsemble(directory, 3, 0).withProperty("readonlymode.enabled", "true")) {
      ensemble.startAll();
      ensemble.awaitLeader();
      try (ZooKeeper client = ensemble.client(1)) {
        client.create("/kept", new byte[] {1}, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }
      assertEquals("rw", ensemble.fourLetterWord(1, "isro"));
      ensemble.stop(2);
      ensemble.stop(3);
      Await.strictly("read-only mode", () -> ensemble.fourLetterWord(1, "isro").equals("ro"));
      assertEquals("read-only", ensemble.mode(1));
      assertTrue(
          ensemble.fourLetterWord(1, "srvr").contains("READ-ONLY mode; serving only read-only"));
      try (ZooKeeper reader = readOnlyClient(ensemble)) {
        Await.strictly(
            "the client to connect read-only", () -> reader.getState() == States.CONNECTEDREADONLY);
        assertArrayEquals(new byte[] {1}, reader.getData("/kept", false, null));
        assertWritesRejected(reader);
        ensemble.start(2);
        ensemble.awaitLeader();
        Await.strictly(
            "the client to reconnect read-write", () -> reader.getState() == States.CONNECTED);
        reader.create("/again", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        assertNotNull(reader.exists("/again", false));
      }
      assertNull(ensemble.failure.get());
    }
  }

  private static ZooKeeper readOnlyClient(TestEnsemble ensemble) throws Exception {
    return new ZooKeeper("127.0.0.1:" + ensemble.port(1), 10_000, event -> {}, true);
  }

  private static void assertWritesRejected(ZooKeeper reader) {
    assertThrows(
        NotReadOnlyException.class,
        () -> reader.create("/no", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
    assertThrows(NotReadOnlyException.class, () -> reader.setData("/kept", null, -1));
    assertThrows(NotReadOnlyException.class, () -> reader.delete("/kept", -1));
    assertThrows(NotReadOnlyException.class, () -> reader.multi(List.of(Op.check("/kept", -1))));
  }
}
