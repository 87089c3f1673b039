package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.zk.store.ZkDataDirLayout;
import io.castellan.server.zk.store.ZkDatabaseSnapshot;
import io.castellan.server.zk.store.ZkSnapshotConfig;
import io.castellan.server.zk.store.ZkSnapshotFileWriter;
import io.castellan.server.zkclient.EmbeddedApacheZooKeeper;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.data.StatPersisted;
import io.castellan.zk.protocol.message.Check;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Delete;
import io.castellan.zk.protocol.message.Exists;
import io.castellan.zk.protocol.message.GetAcl;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.SetAcl;
import io.castellan.zk.protocol.txn.TxnDigest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests very large multis, ACLs, tree depths and sequence numbers, before and after a restart. */
// javac warns because ZooKeeper.close() can throw InterruptedException.
@SuppressWarnings("try")
class ZkLargeRequestsAndTreesTest {
  private static final int OPERATIONS = 100_000;
  private static final int LEVELS = 2000;
  private static final int NO_NODE = -101;

  /** The long session timeout gives a loaded machine time to process the large requests. */
  private static final Map<String, String> LARGE_LIMITS =
      Map.of("jute.maxbuffer", "8388608", "maxSessionTimeout", "60000");

  @TempDir Path directory;

  @Test
  @Tag("slow")
  void hugeMultiIsAtomicAndSurvivesRestart() throws Exception {
    long zxid;
    try (TestZkServer server = TestZkServer.start(directory, LARGE_LIMITS);
        RawZkClient client = connect(server)) {
      client.send(1, OpCode.CREATE, new Create.Request("/m", null, Acl.OPEN, 0)::write);
      zxid = client.receive().header().zxid();
      client.send(2, OpCode.MULTI, largeMulti()::write);
      RawZkClient.Frame response = client.receive();
      assertEquals(0, response.header().err());
      assertEquals(zxid + 1, response.header().zxid());
      assertEquals(OPERATIONS, Multi.Response.read(response.body()).results().size());
    }
    // After a restart with the default jute.maxbuffer, the server must still be able to recover the
    // large multi that it acknowledged.
    try (TestZkServer server = TestZkServer.start(directory);
        RawZkClient client = connect(server)) {
      assertEquals(OPERATIONS, childCount(client, "/m"));
      client.send(2, OpCode.EXISTS, new Exists.Request("/m/n99999", false)::write);
      RawZkClient.Frame last = client.receive();
      assertEquals(zxid + 1, Exists.Response.read(last.body()).stat().czxid());
    }
  }

  @Test
  void hugeMultiThatFailsOnLastOperationChangesNothing() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory, LARGE_LIMITS);
        RawZkClient client = connect(server)) {
      client.send(1, OpCode.CREATE, new Create.Request("/m", null, Acl.OPEN, 0)::write);
      client.receive();
      List<Multi.Part> parts = new ArrayList<>(largeMulti().parts());
      parts.add(new Multi.Part(OpCode.CHECK, new Check.Request("/none", 0)));
      client.send(2, OpCode.MULTI, new Multi.Request(parts)::write);
      RawZkClient.Frame response = client.receive();
      assertEquals(0, response.header().err());
      assertEquals(OPERATIONS + 1, Multi.Response.read(response.body()).results().size());
      assertEquals(0, childCount(client, "/m"));
    }
  }

  @Test
  void aclWithTenThousandEntriesSurvivesRestart() throws Exception {
    List<Acl> manyAcls =
        IntStream.range(0, 10_000)
            .mapToObj(i -> new Acl(1 + i % 31, new Id("digest", "user" + i + ":hash" + i)))
            .toList();
    List<Acl> replacementAcl = new ArrayList<>(manyAcls.subList(1, manyAcls.size()));
    replacementAcl.add(Acl.OPEN.get(0));
    try (TestZkServer server = TestZkServer.start(directory);
        RawZkClient client = connect(server)) {
      List<Acl> initialAcl = new ArrayList<>(manyAcls);
      initialAcl.add(Acl.OPEN.get(0));
      client.send(1, OpCode.CREATE, new Create.Request("/acl", null, initialAcl, 0)::write);
      assertEquals(0, client.receive().header().err());
      assertEquals(initialAcl, acl(client));
      client.send(2, OpCode.SET_ACL, new SetAcl.Request("/acl", replacementAcl, 0)::write);
      assertEquals(0, client.receive().header().err());
    }
    for (int start = 0; start < 2; start++) {
      // The first restart recovers from the transaction log, and the second from a snapshot.
      try (TestZkServer server = TestZkServer.start(directory);
          RawZkClient client = connect(server)) {
        assertEquals(replacementAcl, acl(client));
      }
    }
  }

  @Test
  @Tag("slow")
  void supportsTreeTwoThousandLevelsDeep() throws Exception {
    String deepest = "/d".repeat(LEVELS);
    try (TestZkServer server = TestZkServer.start(directory);
        RawZkClient client = connect(server)) {
      for (int level = 1; level <= LEVELS; level++) {
        String path = deepest.substring(0, 2 * level);
        client.send(level, OpCode.CREATE, new Create.Request(path, null, Acl.OPEN, 0)::write);
        assertEquals(0, client.receive().header().err(), path);
      }
    }
    for (int start = 0; start < 2; start++) {
      try (TestZkServer server = TestZkServer.start(directory);
          RawZkClient client = connect(server)) {
        assertEquals(start == 0 ? 0 : -1, childCount(client, deepest));
        for (int level = LEVELS; level > LEVELS / 2 && start == 0; level--) {
          String path = deepest.substring(0, 2 * level);
          client.send(level, OpCode.DELETE, new Delete.Request(path, -1)::write);
          assertEquals(0, client.receive().header().err(), path);
        }
        assertEquals(0, childCount(client, deepest.substring(0, LEVELS)));
      }
    }
  }

  @Test
  void sequenceNumberOverflowMatchesApacheZooKeeper() throws Exception {
    Path apacheDir = Files.createDirectory(directory.resolve("apache"));
    Path castellanDir = Files.createDirectory(directory.resolve("castellan"));
    String expected;
    ZkSnapshotFileWriter.write(
        ZkDataDirLayout.open(apacheDir, apacheDir), new NearOverflowSnapshot(), WITHOUT_DIGEST);
    try (EmbeddedApacheZooKeeper server = new EmbeddedApacheZooKeeper(apacheDir)) {
      expected = createSequentialZnodes(server.address().getPort());
    }
    ZkSnapshotFileWriter.write(
        ZkDataDirLayout.open(castellanDir, castellanDir),
        new NearOverflowSnapshot(),
        WITHOUT_DIGEST);
    try (TestZkServer server = TestZkServer.start(castellanDir)) {
      assertEquals(expected, createSequentialZnodes(server.port()));
    }
    assertTrue(expected.startsWith("/s/n-2147483645 /s/n-2147483646 /s/n-2147483647"), expected);
  }

  private static final ZkSnapshotConfig WITHOUT_DIGEST =
      new ZkSnapshotConfig(false, false, ZkSnapshotConfig.DEFAULT.compression());

  /** A snapshot with a znode whose cversion is about to overflow. */
  private static final class NearOverflowSnapshot implements ZkDatabaseSnapshot {
    @Override
    public long zxid() {
      return 5;
    }

    @Override
    public Map<Long, Integer> sessions() {
      return Map.of();
    }

    @Override
    public void forEachNode(Visitor visitor) {
      for (String path :
          List.of("/", "/s", "/zookeeper", "/zookeeper/config", "/zookeeper/quota")) {
        int cversion = path.equals("/s") ? Integer.MAX_VALUE - 2 : 0;
        visitor.node(
            path, new byte[0], Acl.OPEN, new StatPersisted(1, 1, 0, 0, 0, cversion, 0, 0, 1));
      }
    }

    @Override
    public @Nullable TxnDigest digest() {
      return null;
    }
  }

  /**
   * Creates six sequential znodes and returns their paths or error codes, followed by the parent's
   * cversion.
   */
  private static String createSequentialZnodes(int port) throws Exception {
    var events = new TestZkServer.EventRecorder();
    StringBuilder results = new StringBuilder();
    try (ZooKeeper client = new ZooKeeper("127.0.0.1:" + port, 10_000, events)) {
      events.awaitConnected();
      for (int i = 0; i < 6; i++) {
        try {
          results.append(
              client.create("/s/n-", null, Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT_SEQUENTIAL));
        } catch (KeeperException e) {
          results.append(e.code());
        }
        results.append(' ');
      }
      results.append(client.exists("/s", false).getCversion());
    }
    return results.toString();
  }

  private static Multi.Request largeMulti() {
    List<Multi.Part> parts = new ArrayList<>(OPERATIONS);
    for (int i = 0; i < OPERATIONS; i++) {
      parts.add(new Multi.Part(OpCode.CREATE, new Create.Request("/m/n" + i, null, Acl.OPEN, 0)));
    }
    return new Multi.Request(parts);
  }

  /** Returns the znode's number of children, or -1 if it does not exist. */
  private static int childCount(RawZkClient client, String path) throws IOException {
    client.send(7, OpCode.EXISTS, new Exists.Request(path, false)::write);
    RawZkClient.Frame response = client.receive();
    if (response.header().err() == NO_NODE) {
      return -1;
    }
    assertEquals(0, response.header().err());
    return Exists.Response.read(response.body()).stat().numChildren();
  }

  private static List<Acl> acl(RawZkClient client) throws IOException {
    client.send(8, OpCode.GET_ACL, new GetAcl.Request("/acl")::write);
    RawZkClient.Frame response = client.receive();
    assertEquals(0, response.header().err());
    return GetAcl.Response.read(response.body()).acl();
  }

  private static RawZkClient connect(TestZkServer server) throws IOException {
    RawZkClient client = server.rawClient();
    client.connect(0, new byte[16], 60_000);
    return client;
  }
}
