package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkResponse;
import io.castellan.compat.raw.RawZkSession;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests every watch type against every kind of znode change. The watch events, their zxids and
 * their order relative to responses must match Apache ZooKeeper's.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkWatchCompatTest {
  private static final int[] CHECKED_KINDS = {1, 2, 3, 4, 5};

  private static ApacheAndCastellanZkServers servers;

  @BeforeAll
  static void start() {
    servers = new ApacheAndCastellanZkServers();
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  /** The order is fixed, because each scenario continues the zxids of those before it. */
  @TestFactory
  Stream<DynamicTest> watchesMatchApache() {
    return Stream.of(
        dynamicTest("own write", this::deliversWatchEventBeforeResponseToOwnWrite),
        dynamicTest("session close", this::firesWatchesForEphemeralNodesOnSessionClose),
        dynamicTest("no permission", this::suppressesEventsWithoutReadPermission),
        dynamicTest("removal", this::removeWatchesRemovesOnlyRequestedType),
        dynamicTest("reconnect", this::setWatchesFiresMissedEventsAndRestoresOtherWatches),
        dynamicTest("every change", this::firesSameEventsInSameOrderAsApache));
  }

  /** The ways to register a watch. */
  private enum WatchKind {
    EXISTS,
    GET_DATA,
    GET_CHILDREN,
    GET_CHILDREN2,
    PERSISTENT,
    RECURSIVE;

    RawZkRequest at(String path) {
      return switch (this) {
        case EXISTS -> RawZkRequestFactory.read(3, path, true);
        case GET_DATA -> RawZkRequestFactory.read(4, path, true);
        case GET_CHILDREN -> RawZkRequestFactory.read(8, path, true);
        case GET_CHILDREN2 -> RawZkRequestFactory.read(12, path, true);
        case PERSISTENT -> RawZkRequestFactory.addWatch(path, 0);
        case RECURSIVE -> RawZkRequestFactory.addWatch(path, 1);
      };
    }
  }

  /**
   * A test scenario that changes the watched znode or a related one, such as its child. It holds
   * the setup requests and the requests that make the change.
   */
  private record Scenario(String name, List<RawZkRequest> before, List<RawZkRequest> ops) {}

  private static List<Scenario> scenarios(String n) {
    RawZkRequest node = RawZkRequestFactory.create(n, "0");
    RawZkRequest child = RawZkRequestFactory.create(n + "/c", "0");
    RawZkRequest grandchild = RawZkRequestFactory.create(n + "/c/g", "0");
    List<RawZkRequest> all = List.of(node, child, grandchild);
    return List.of(
        new Scenario("nothing", all, List.of(RawZkRequestFactory.read(4, n, false))),
        new Scenario("create node", List.of(), List.of(node)),
        new Scenario("create child", List.of(node), List.of(child)),
        new Scenario("create grandchild", List.of(node, child), List.of(grandchild)),
        new Scenario(
            "create container",
            List.of(node),
            List.of(RawZkRequestFactory.create(19, n + "/k", null, RawZkRequestFactory.OPEN, 4))),
        new Scenario(
            "create sibling", List.of(node), List.of(RawZkRequestFactory.create(n + "x", ""))),
        new Scenario(
            "set node",
            all,
            List.of(RawZkRequestFactory.setData(n, RawZkRequestFactory.utf8("1"), -1))),
        new Scenario(
            "set child",
            all,
            List.of(RawZkRequestFactory.setData(n + "/c", RawZkRequestFactory.utf8("1"), -1))),
        new Scenario(
            "set grandchild", all, List.of(RawZkRequestFactory.setData(n + "/c/g", null, -1))),
        new Scenario(
            "set ACL of node",
            all,
            List.of(RawZkRequestFactory.setAcl(n, RawZkRequestFactory.OPEN, -1))),
        new Scenario(
            "set ACL of child",
            all,
            List.of(RawZkRequestFactory.setAcl(n + "/c", RawZkRequestFactory.OPEN, -1))),
        new Scenario("delete node", List.of(node), List.of(RawZkRequestFactory.delete(n, -1))),
        new Scenario(
            "delete child",
            List.of(node, child),
            List.of(RawZkRequestFactory.delete(n + "/c", -1))),
        new Scenario("delete grandchild", all, List.of(RawZkRequestFactory.delete(n + "/c/g", -1))),
        new Scenario("fail to delete", all, List.of(RawZkRequestFactory.delete(n, -1))),
        new Scenario("fail to set", all, List.of(RawZkRequestFactory.setData(n, null, 77))),
        new Scenario(
            "delete and create",
            List.of(node),
            List.of(
                RawZkRequestFactory.delete(n, -1),
                node,
                RawZkRequestFactory.setData(n, null, -1),
                RawZkRequestFactory.delete(n, -1))),
        new Scenario(
            "twice the same",
            all,
            List.of(
                RawZkRequestFactory.setData(n, null, -1),
                RawZkRequestFactory.setData(n, null, -1),
                RawZkRequestFactory.create(n + "/d", ""))),
        new Scenario(
            "multi of all",
            List.of(node),
            List.of(
                RawZkRequestFactory.multi(
                    child,
                    RawZkRequestFactory.setData(n, RawZkRequestFactory.utf8("2"), -1),
                    RawZkRequestFactory.check(n, 1),
                    grandchild,
                    RawZkRequestFactory.delete(n + "/c/g", -1),
                    RawZkRequestFactory.delete(n + "/c", -1),
                    RawZkRequestFactory.delete(n, -1)))),
        new Scenario(
            "multi that fails",
            List.of(node),
            List.of(
                RawZkRequestFactory.multi(
                    child,
                    RawZkRequestFactory.setData(n, null, -1),
                    RawZkRequestFactory.check(n, 77)))));
  }

  private static List<List<WatchKind>> kinds() {
    List<List<WatchKind>> kinds = new ArrayList<>();
    for (WatchKind kind : WatchKind.values()) {
      kinds.add(List.of(kind));
    }
    for (WatchKind first : WatchKind.values()) {
      for (WatchKind second : WatchKind.values()) {
        if (first != second) {
          kinds.add(List.of(first, second));
        }
      }
    }
    kinds.add(List.of(WatchKind.values()));
    return kinds;
  }

  private void firesSameEventsInSameOrderAsApache() throws Exception {
    servers.assertSameResults("watches-every-change", ZkWatchCompatTest::runMatrix);
  }

  private static List<String> runMatrix(int port) {
    try (RawZkSession actor = RawZkSession.open(port);
        RawZkSession watcher = RawZkSession.open(port)) {
      List<String> lines = new ArrayList<>();
      int cell = 0;
      for (List<WatchKind> kinds : kinds()) {
        for (int i = 0; i < scenarios("/").size(); i++) {
          String path = "/watched" + cell++;
          Scenario scenario = scenarios(path).get(i);
          lines.add(kinds + ", " + scenario.name);
          if (!scenario.before.isEmpty()) {
            lines.addAll(actor.exchange(scenario.before).lines());
          }
          lines.addAll(
              watcher.exchange(kinds.stream().map(kind -> kind.at(path)).toList()).lines());
          for (RawZkRequest op : scenario.ops) {
            lines.addAll(actor.exchange(op).lines());
            lines.addAll(watcher.exchange(RawZkRequestFactory.sync("/")).lines());
          }
          lines.addAll(watcher.exchange(checks(path)).lines());
          lines.addAll(watcher.exchange(RawZkRequestFactory.removeWatches(path, 3)).lines());
        }
      }
      return lines;
    }
  }

  private static List<RawZkRequest> checks(String path) {
    List<RawZkRequest> checks = new ArrayList<>();
    for (int kind : CHECKED_KINDS) {
      checks.add(RawZkRequestFactory.checkWatches(path, kind));
    }
    return checks;
  }

  private void deliversWatchEventBeforeResponseToOwnWrite() throws Exception {
    servers.assertSameResults(
        "watches-own-write",
        port -> {
          try (RawZkSession session = RawZkSession.open(port)) {
            List<String> lines =
                session
                    .exchange(
                        RawZkRequestFactory.addWatch("/own", 0),
                        RawZkRequestFactory.addWatch("/own", 1),
                        RawZkRequestFactory.create("/own", "0"),
                        RawZkRequestFactory.read(4, "/own", true),
                        RawZkRequestFactory.setData("/own", null, -1),
                        RawZkRequestFactory.read(8, "/own", true),
                        RawZkRequestFactory.create("/own/child", ""),
                        RawZkRequestFactory.multi(
                            RawZkRequestFactory.delete("/own/child", -1),
                            RawZkRequestFactory.delete("/own", -1)),
                        RawZkRequestFactory.read(3, "/own", true),
                        RawZkRequestFactory.create(1, "/own", null, RawZkRequestFactory.OPEN, 1),
                        RawZkRequestFactory.closeSession())
                    .lines();
            int event = index(lines, "event type=1");
            assertTrue(event >= 0 && event < index(lines, "xid=3 "), lines::toString);
            return lines;
          }
        });
  }

  private static int index(List<String> lines, String part) {
    for (int i = 0; i < lines.size(); i++) {
      if (lines.get(i).contains(part)) {
        return i;
      }
    }
    return -1;
  }

  private void firesWatchesForEphemeralNodesOnSessionClose() throws Exception {
    servers.assertSameResults(
        "watches-session-close",
        port -> {
          try (RawZkSession watcher = RawZkSession.open(port);
              RawZkSession owner = RawZkSession.open(port)) {
            List<String> lines = new ArrayList<>();
            lines.addAll(owner.exchange(RawZkRequestFactory.create("/gone", "")).lines());
            lines.addAll(
                owner
                    .exchange(
                        RawZkRequestFactory.create(
                            1, "/gone/with", null, RawZkRequestFactory.OPEN, 1))
                    .lines());
            for (WatchKind kind : WatchKind.values()) {
              lines.addAll(watcher.exchange(kind.at("/gone")).lines());
              lines.addAll(watcher.exchange(kind.at("/gone/with")).lines());
            }
            lines.addAll(owner.exchange(RawZkRequestFactory.closeSession()).lines());
            lines.addAll(watcher.exchange(RawZkRequestFactory.read(8, "/gone", false)).lines());
            return lines;
          }
        });
  }

  /**
   * A client without READ permission on a znode is not notified when its watch on that znode
   * triggers. A one-time watch is still removed (ZOOKEEPER-4799).
   */
  private void suppressesEventsWithoutReadPermission() throws Exception {
    List<String> creatorOnly = List.of("auth::31");
    servers.assertSameResults(
        "watches-no-permission",
        port -> {
          try (RawZkSession actor = RawZkSession.open(port);
              RawZkSession watcher = RawZkSession.open(port)) {
            List<String> lines =
                new ArrayList<>(actor.exchange(RawZkRequestFactory.auth("digest", "a:b")).lines());
            for (WatchKind kind : WatchKind.values()) {
              String path = "/secret-" + kind;
              lines.addAll(
                  watcher.exchange(kind.at(path), RawZkRequestFactory.addWatch(path, 1)).lines());
              for (RawZkRequest op :
                  List.of(
                      RawZkRequestFactory.create(1, path, null, creatorOnly, 0),
                      RawZkRequestFactory.setData(path, null, -1),
                      RawZkRequestFactory.create(
                          1, path + "/open", null, RawZkRequestFactory.OPEN, 0),
                      RawZkRequestFactory.setAcl(path, RawZkRequestFactory.OPEN, -1),
                      RawZkRequestFactory.create(1, path + "/hidden", null, creatorOnly, 0),
                      RawZkRequestFactory.delete(path + "/hidden", -1),
                      RawZkRequestFactory.delete(path + "/open", -1),
                      RawZkRequestFactory.setAcl(path, creatorOnly, -1),
                      RawZkRequestFactory.delete(path, -1))) {
                lines.addAll(actor.exchange(op).lines());
                lines.addAll(watcher.exchange(kind.at(path)).lines());
              }
              lines.addAll(watcher.exchange(checks(path)).lines());
            }
            return lines;
          }
        });
  }

  private void removeWatchesRemovesOnlyRequestedType() throws Exception {
    servers.assertSameResults(
        "watches-removal",
        port -> {
          try (RawZkSession session = RawZkSession.open(port)) {
            List<RawZkRequest> ops = new ArrayList<>();
            int row = 0;
            for (List<WatchKind> kinds : kinds()) {
              for (int removed = 0; removed <= 6; removed++) {
                String path = "/removed" + row++;
                ops.add(RawZkRequestFactory.create(path, ""));
                kinds.forEach(kind -> ops.add(kind.at(path)));
                ops.add(RawZkRequestFactory.removeWatches(path, removed));
                ops.addAll(checks(path));
                ops.add(RawZkRequestFactory.setData(path, null, -1));
                ops.add(RawZkRequestFactory.create(path + "/c", ""));
                ops.add(RawZkRequestFactory.delete(path + "/c", -1));
                ops.add(RawZkRequestFactory.delete(path, -1));
                ops.add(RawZkRequestFactory.removeWatches(path + "/c", removed));
                ops.addAll(checks(path));
              }
            }
            return session.exchange(ops).lines();
          }
        });
  }

  private void setWatchesFiresMissedEventsAndRestoresOtherWatches() throws Exception {
    servers.assertSameResults("watches-reconnect", ZkWatchCompatTest::replayMissedEvents);
  }

  private static List<String> replayMissedEvents(int port) {
    List<String> lines = new ArrayList<>();
    try (RawZkSession actor = RawZkSession.open(port)) {
      for (int lists : new int[] {3, 5}) {
        String root = "/back" + lists;
        List<String> changes =
            List.of("same", "set", "child", "acl", "deleted", "again", "missing", "made", "mine");
        List<RawZkRequest> before = new ArrayList<>(List.of(RawZkRequestFactory.create(root, "")));
        for (String name : changes.subList(0, 6)) {
          before.add(RawZkRequestFactory.create(root + "/" + name, ""));
        }
        List<RawZkResponse> responses = actor.exchange(before).responses();
        lines.addAll(responses.stream().map(RawZkResponse::toString).toList());
        long seen = responses.get(responses.size() - 1).zxid();
        RawZkSession watcher = RawZkSession.open(port);
        List<RawZkRequest> meanwhile =
            List.of(
                RawZkRequestFactory.setData(root + "/set", null, -1),
                RawZkRequestFactory.create(root + "/child/new", ""),
                RawZkRequestFactory.setAcl(root + "/acl", RawZkRequestFactory.OPEN, -1),
                RawZkRequestFactory.delete(root + "/deleted", -1),
                RawZkRequestFactory.delete(root + "/again", -1),
                RawZkRequestFactory.create(root + "/again", ""),
                RawZkRequestFactory.create(root + "/made", ""),
                RawZkRequestFactory.create(1, root + "/mine", null, List.of("ip:10.1.2.3:31"), 0));
        lines.addAll(actor.exchange(meanwhile).lines());
        List<String> paths = changes.stream().map(name -> root + "/" + name).toList();
        List<List<String>> all = new ArrayList<>();
        for (int i = 0; i < lists; i++) {
          all.add(paths);
        }
        for (long since : new long[] {seen, 0, Long.MAX_VALUE}) {
          try (RawZkSession reconnected = watcher.reconnect(port, seen)) {
            lines.addAll(reconnected.exchange(RawZkRequestFactory.setWatches(since, all)).lines());
            paths.forEach(path -> lines.addAll(reconnected.exchange(checks(path)).lines()));
            for (String name : List.of("same", "set", "child", "missing", "made")) {
              String path = root + "/" + name;
              lines.addAll(actor.exchange(RawZkRequestFactory.create(path, "")).lines());
              lines.addAll(actor.exchange(RawZkRequestFactory.setData(path, null, -1)).lines());
              lines.addAll(actor.exchange(RawZkRequestFactory.create(path + "/c", "")).lines());
              lines.addAll(actor.exchange(RawZkRequestFactory.delete(path + "/c", -1)).lines());
              lines.addAll(reconnected.exchange(RawZkRequestFactory.sync("/")).lines());
            }
            lines.addAll(actor.exchange(RawZkRequestFactory.delete(root + "/missing", -1)).lines());
            watcher = reconnected;
          }
        }
      }
    }
    return lines;
  }
}
