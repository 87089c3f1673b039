package io.castellan.server.zk;

import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.message.Auth;
import io.castellan.zk.protocol.message.Connect;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Floods servers that have a small budget for state. */
class ZkHeapLimitTest {
  private static final int LIMIT = 512 << 10;
  private static final byte[] NONE = {};
  private static final byte[] LARGE = new byte[10_000];
  private static final String LONG = "x".repeat(5_000);

  private final StateBudget budget = new StateBudget(LIMIT);
  @TempDir Path directory;

  enum Flood {
    DATA,
    NAMES,
    GROWTH,
    MULTI,
    CONTAINERS,
    EPHEMERALS,
    ACLS,
    SET_ACLS,
    EXISTS_WATCHES,
    PERSISTENT_WATCHES,
    RECURSIVE_WATCHES;

    void add(ZooKeeper client, String path) throws Exception {
      List<ACL> acl = new ArrayList<>(OPEN_ACL_UNSAFE);
      acl.add(new ACL(ZooDefs.Perms.READ, new Id("digest", path + LONG + ":hash")));
      switch (this) {
        case DATA -> create(client, path, LARGE);
        case NAMES -> create(client, path + LONG, NONE);
        case GROWTH -> client.setData(create(client, path, NONE), LARGE, -1);
        case MULTI ->
            client.multi(
                List.of(
                    Op.create(path, NONE, OPEN_ACL_UNSAFE, CreateMode.PERSISTENT),
                    Op.setData(path, LARGE, -1)));
        case CONTAINERS -> client.create(path, LARGE, OPEN_ACL_UNSAFE, CreateMode.CONTAINER);
        case EPHEMERALS -> client.create(path, LARGE, OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
        case ACLS -> client.create(path, NONE, acl, CreateMode.PERSISTENT);
        case SET_ACLS -> client.setACL(create(client, path, NONE), acl, -1);
        case EXISTS_WATCHES -> client.exists(path + LONG, true);
        case PERSISTENT_WATCHES -> client.addWatch(path + LONG, AddWatchMode.PERSISTENT);
        case RECURSIVE_WATCHES -> client.addWatch(path + LONG, AddWatchMode.PERSISTENT_RECURSIVE);
      }
    }

    void untilRefused(ZooKeeper client) {
      assertRefused(() -> {
        for (int i = 0; i < 200; i++) {
          add(client, "/n" + i);
        }
      });
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void floodIsRefusedUntilItsStateIsGone(Flood flood) throws Exception {
    try (TestZkServer server = TestZkServer.start(directory, budget)) {
      ZooKeeper flooder = server.client();
      flood.untilRefused(flooder);
      assertTrue(
          budget.used() > LIMIT * 0.8 && budget.used() < LIMIT * 1.02, "used " + budget.used());
      ZooKeeper other = server.client();
      flooder.close();
      for (String name : other.getChildren("/", true)) {
        if (name.startsWith("n")) {
          other.delete("/" + name, -1);
        }
      }
      flood.add(other, "/again");
      assertTrue(budget.used() < LIMIT / 10, "used " + budget.used());
      other.close();
    }
    assertEquals(0, budget.used());
  }

  @Test
  void writesInFlightCount() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory, budget)) {
      ZooKeeper client = server.client();
      CountDownLatch done = new CountDownLatch(500);
      for (int i = 0; i < 500; i++) {
        client.create(
            "/n" + i,
            LARGE,
            OPEN_ACL_UNSAFE,
            CreateMode.PERSISTENT,
            (code, path, context, name) -> done.countDown(),
            null);
      }
      assertTrue(done.await(60, TimeUnit.SECONDS));
      assertTrue(client.getChildren("/", false).size() < LIMIT / LARGE.length);
      client.close();
    }
  }

  @Test
  void kafkaKeepsRunningOnDataThatIsOverTheBudget() throws Exception {
    String state = "/kafka/brokers/topics/t/partitions/0/state";
    try (TestZkServer server = TestZkServer.start(directory)) {
      ZooKeeper client = server.client();
      for (int i = 0; i < 100; i++) {
        create(client, "/n" + i, LARGE);
      }
      for (int slash = state.indexOf('/', 1); slash > 0; slash = state.indexOf('/', slash + 1)) {
        create(client, state.substring(0, slash), NONE);
      }
      create(client, state, new byte[70]);
      client.close();
    }
    try (TestZkServer server = TestZkServer.start(directory, budget)) {
      ZooKeeper client = server.client();
      assertRefused(() -> create(client, "/new", NONE));
      assertThrows(KeeperException.NodeExistsException.class, () -> create(client, "/n1", NONE));
      // Use up what other clients may still take: growth of small znodes, ephemerals and watches.
      assertRefused(() -> {
        for (int i = 0; i < 100; i++) {
          client.setData("/n" + i, LARGE, -1);
        }
        client.setData("/kafka", new byte[4000], -1);
      });
      assertRefused(() -> {
        for (int i = 0; i < 200; i++) {
          client.create("/e" + i, NONE, OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
        }
      });
      assertRefused(() -> {
        for (int i = 0; i < 200; i++) {
          client.exists("/w" + i, true);
        }
      });

      for (String path :
          List.of(
              "brokers/ids",
              "controller_epoch",
              "isr_change_notification",
              "admin",
              "admin/delete_topics",
              "admin/delete_topics/t")) {
        create(client, "/kafka/" + path, NONE);
      }
      client.create("/kafka/brokers/ids/1", new byte[300], OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      client.multi(
          List.of(
              Op.create("/kafka/controller", new byte[60], OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL),
              Op.setData("/kafka/controller_epoch", new byte[2], -1)));
      client.setData(state, new byte[80], -1);
      client.create(
          "/kafka/isr_change_notification/isr_change_",
          new byte[99],
          OPEN_ACL_UNSAFE,
          CreateMode.PERSISTENT_SEQUENTIAL);
      assertEquals(List.of("1"), client.getChildren("/kafka/brokers/ids", true));
      assertNotNull(client.exists("/kafka/brokers/topics/t", true));
      client.close();
    }
  }

  @Test
  void newSessionsAreRefusedButExistingOnesReconnect() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory, new StateBudget(8 << 10));
        RawZkClient first = server.rawClient()) {
      Connect.Response session = first.connect(0, new byte[16], 4000);
      List<ZooKeeper> others = new ArrayList<>();
      for (int i = 0; i < 5; i++) {
        others.add(server.client());
        first.send(-2, OpCode.PING, writer -> {});
      }
      try (RawZkClient refused = server.rawClient();
          RawZkClient resumed = server.rawClient()) {
        assertThrows(IOException.class, () -> refused.connect(0, new byte[16], 4000));
        assertEquals(
            session.sessionId(),
            resumed.connect(session.sessionId(), session.password(), 4000).sessionId());
      }
      for (ZooKeeper other : others) {
        other.close();
      }
    }
  }

  @Test
  void connectionIsClosedWhenItsIdentitiesDoNotFit() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory, new StateBudget(64 << 10));
        RawZkClient client = server.rawClient()) {
      client.connect(0, new byte[16], 4000);
      assertThrows(
          IOException.class,
          () -> {
            for (int i = 0; i < 10; i++) {
              client.send(
                  -4,
                  OpCode.AUTH,
                  new Auth.Request(
                          0, "digest", (LONG + i + ":password").getBytes(StandardCharsets.UTF_8))
                      ::write);
              assertEquals(0, client.receive().header().err());
            }
          });
    }
  }

  @Test
  void followerWithLessHeapStoresEverythingAndRefusesItsOwnClients() throws Exception {
    try (TestEnsemble ensemble = new TestEnsemble(directory, 3, 0)) {
      ensemble.start(2);
      ensemble.start(3);
      long leader = ensemble.awaitLeader();
      ensemble.start(1, budget);
      ensemble.awaitLeader();
      ZooKeeper writer = ensemble.client(leader);
      for (int i = 0; i < 100; i++) {
        create(writer, "/n" + i, LARGE);
      }
      ZooKeeper client = ensemble.client(1);
      assertEquals(101, client.getChildren("/", false).size());
      assertRefused(() -> create(client, "/new", NONE));
      client.delete("/n0", -1);
      assertEquals(LIMIT, ensemble.metric(1, "state_limit_bytes"));
      assertTrue(ensemble.metric(1, "state_bytes") > LIMIT);
      assertEquals(
          budget.used(StateKind.ZNODES), ensemble.metric(1, "znodes_state_bytes_per_kind"));
      assertEquals(1, ensemble.metric(1, "state_refusal_count"));
      assertTrue(ensemble.fourLetterWord(1, "mntr").contains("zk_unrecoverable_error_count\t0\n"));
      client.close();

      // The follower asks for a snapshot instead of a DIFF that it would have to keep in memory.
      ensemble.stop(1);
      long snapshots = ensemble.metric(leader, "snap_count");
      for (int i = 0; i < 100; i++) {
        writer.setData("/n1", LARGE, -1);
      }
      ensemble.start(1, budget);
      ensemble.awaitLeader();
      assertEquals(snapshots + 1, ensemble.metric(leader, "snap_count"));
      assertTrue(ensemble.metric(1, "state_bytes") < 3 * LIMIT);
      writer.close();
      assertNull(ensemble.failure.get());
    }
  }

  private static String create(ZooKeeper client, String path, byte[] data) throws Exception {
    return client.create(path, data, OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
  }

  private static void assertRefused(Executable request) {
    assertThrows(KeeperException.SystemErrorException.class, request);
  }
}
