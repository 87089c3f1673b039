package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ZkRequestLimits;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.message.Auth;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.Watcher.WatcherType;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the default limits reject small requests that would cause a huge response or a huge
 * amount of work.
 */
class ZkRequestLimitsTest {
  private TestZkServer server;
  private ZooKeeper client;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    server = TestZkServer.start(directory);
    client = server.client();
  }

  @AfterEach
  void stop() throws InterruptedException {
    client.close();
    server.close();
  }

  @Test
  void rejectsMultiThatReadsLargeZnodeTooManyTimes() throws Exception {
    client.create("/big", new byte[500_000], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    assertThrows(
        KeeperException.BadArgumentsException.class,
        () -> client.multi(Collections.nCopies(20_000, Op.getData("/big"))));
    List<OpResult> results = client.multi(Collections.nCopies(2, Op.getData("/big")));
    assertEquals(500_000, ((OpResult.GetDataResult) results.get(1)).getData().length);
  }

  @Test
  void rejectsMultiWithTooManyLargeGetChildrenOperations() throws Exception {
    client.multi(
        IntStream.range(0, 1_000).mapToObj(i -> create("/" + "n".repeat(100) + i)).toList());
    assertThrows(
        KeeperException.BadArgumentsException.class,
        () -> client.multi(Collections.nCopies(20_000, Op.getChildren("/"))));
    List<OpResult> results = client.multi(List.of(Op.getChildren("/")));
    assertEquals(1_001, ((OpResult.GetChildrenResult) results.get(0)).getChildren().size());
  }

  @Test
  void rejectsRequestWhoseAuthSchemeAclsExpandToTooManyEntries() throws Exception {
    for (int i = 0; i < 100; i++) {
      client.addAuthInfo("digest", ("user" + i + ":secret").getBytes(StandardCharsets.UTF_8));
    }
    List<ACL> manyAuth =
        new ArrayList<>(
            IntStream.range(1, 1_000).mapToObj(perms -> new ACL(perms, Ids.AUTH_IDS)).toList());
    assertThrows(
        KeeperException.InvalidACLException.class,
        () -> client.create("/one", null, manyAuth, CreateMode.PERSISTENT));

    List<Op> creates =
        IntStream.range(0, 1_000)
            .mapToObj(i -> Op.create("/n" + i, null, Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT))
            .toList();
    assertThrows(KeeperException.InvalidACLException.class, () -> client.multi(creates));
    assertNull(client.exists("/n0", false));
    client.multi(creates.subList(0, 100));
    assertEquals(100, client.getACL("/n0", null).size());
  }

  @Test
  void limitsAuthIdsPerConnection() throws Exception {
    try (RawZkClient raw = server.rawClient()) {
      raw.connect(0, new byte[16], 4_000);
      for (int i = 1; i < ZkRequestLimits.DEFAULT.maxIdentities(); i++) {
        // The loop starts at 1 because every connection already has one auth id, for its IP
        // address, which counts toward the limit.
        assertEquals(KeeperError.OK.code(), addAuth(raw, "user" + i));
      }
      assertEquals(KeeperError.OK.code(), addAuth(raw, "user1"));
      assertEquals(KeeperError.AUTH_FAILED.code(), addAuth(raw, "one-too-many"));
    }
    try (RawZkClient raw = server.rawClient()) {
      raw.connect(0, new byte[16], 4_000);
      assertEquals(KeeperError.AUTH_FAILED.code(), addAuth(raw, "u".repeat(300_000)));
    }
  }

  @Test
  void rejectsMultiThatTriggersTooManyQuotaUsageRecalculations() throws Exception {
    client.multi(List.of(create("/t"), create("/zookeeper/quota/t")));
    client.multi(IntStream.range(0, 2_000).mapToObj(i -> create("/t/" + i)).toList());
    String stats = "/zookeeper/quota/t/zookeeper_stats";
    List<Op> recounts =
        IntStream.range(0, 4_000)
            .mapToObj(i -> i % 2 == 0 ? create(stats) : Op.delete(stats, -1))
            .toList();
    assertThrows(KeeperException.BadArgumentsException.class, () -> client.multi(recounts));
    client.multi(recounts.subList(0, 3));
    assertEquals(
        "count=2001,bytes=0",
        new String(client.getData(stats, false, null), StandardCharsets.UTF_8));
  }

  @Test
  void aclsWithEqualHashCodesStayDistinct() throws Exception {
    List<String> users = List.of("AaAa", "AaBB", "BBAa", "BBBB", "AaAa");
    for (int i = 0; i < users.size(); i++) {
      client.create("/n" + i, null, readableAcl(users.get(i)), CreateMode.PERSISTENT);
    }
    for (int i = 0; i < users.size(); i++) {
      assertEquals(readableAcl(users.get(i)), client.getACL("/n" + i, null));
    }
  }

  private static List<ACL> readableAcl(String user) {
    return Arrays.asList(
        new ACL(31, Ids.ANYONE_ID_UNSAFE), new ACL(1, new Id("digest", user + ":hash")));
  }

  @Test
  void getAllChildrenNumberStaysCorrectAfterCreatesUpdatesAndDeletes() throws Exception {
    client.multi(
        List.of(
            create("/a"), create("/a/Aa"), create("/a/BB"), create("/a/Aa/x"), create("/a/BB/y")));
    assertEquals(4, client.getAllChildrenNumber("/a"));
    client.setData("/a/Aa", new byte[1], -1);
    client.multi(List.of(Op.delete("/a/BB/y", -1), Op.delete("/a/BB", -1)));
    assertEquals(2, client.getAllChildrenNumber("/a"));
    assertEquals(6, client.getAllChildrenNumber("/"));
  }

  @Test
  void removingRecursiveWatchKeepsWatchOnOtherPathOfSameLength() throws Exception {
    TestZkServer.EventRecorder events = new TestZkServer.EventRecorder();
    client.multi(List.of(create("/a"), create("/b")));
    client.addWatch("/a", events, AddWatchMode.PERSISTENT_RECURSIVE);
    client.addWatch("/b", event -> {}, AddWatchMode.PERSISTENT_RECURSIVE);
    client.removeAllWatches("/b", WatcherType.Any, false);
    client.multi(List.of(create("/b/x"), create("/a/x")));
    assertEquals("NodeCreated /a/x", events.next());
  }

  @Test
  void requestLimitsAreConfiguredBySystemProperties() {
    assertEquals(
        7,
        ZkRequestLimits.of(1, name -> name.equals(ZkRequestLimits.IDENTITIES) ? "7" : null)
            .maxIdentities());
    assertEquals(400 << 20, ZkRequestLimits.of(100 << 20, name -> null).maxMultiReadBytes());
    ConfigException invalid =
        assertThrows(ConfigException.class, () -> ZkRequestLimits.of(1, name -> "0"));
    assertTrue(String.valueOf(invalid.getMessage()).contains(ZkRequestLimits.MULTI_OPS));
  }

  private static Op create(String path) {
    return Op.create(path, new byte[0], Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
  }

  private static int addAuth(RawZkClient raw, String user) throws Exception {
    raw.send(
        -4,
        OpCode.AUTH,
        new Auth.Request(0, "digest", (user + ":secret").getBytes(StandardCharsets.UTF_8))::write);
    return raw.receive().header().err();
  }
}
