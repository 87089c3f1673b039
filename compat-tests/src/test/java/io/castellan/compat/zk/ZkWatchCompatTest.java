package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequests;
import io.castellan.compat.raw.RawZkResponse;
import io.castellan.compat.raw.RawZkSession;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Combines every watch type with every change, and checks that the events, their zxids and their
 * order among the responses match Apache ZooKeeper's.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkWatchCompatTest {
  private static final Map<Integer, String> EVENTS =
      Map.of(1, "created", 2, "deleted", 3, "data", 4, "children");
  private static final int[] CHECKED_KINDS = {1, 2, 3, 4, 5};

  private static ZkServerPair servers;

  @BeforeAll
  static void start() {
    servers = new ZkServerPair("watches");
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  /** The ways to register a watch. */
  private enum Kind {
    EXISTS,
    GET_DATA,
    GET_CHILDREN,
    GET_CHILDREN2,
    PERSISTENT,
    RECURSIVE;

    RawZkRequest at(String path) {
      return switch (this) {
        case EXISTS -> RawZkRequests.read(3, path, true);
        case GET_DATA -> RawZkRequests.read(4, path, true);
        case GET_CHILDREN -> RawZkRequests.read(8, path, true);
        case GET_CHILDREN2 -> RawZkRequests.read(12, path, true);
        case PERSISTENT -> RawZkRequests.addWatch(path, 0);
        case RECURSIVE -> RawZkRequests.addWatch(path, 1);
      };
    }
  }

  /** A change at or near the watched node, with the requests that set it up. */
  private record Scenario(String name, List<RawZkRequest> before, List<RawZkRequest> ops) {}

  private static List<Scenario> scenarios(String n) {
    RawZkRequest node = RawZkRequests.create(n, "0");
    RawZkRequest child = RawZkRequests.create(n + "/c", "0");
    RawZkRequest grandchild = RawZkRequests.create(n + "/c/g", "0");
    List<RawZkRequest> all = List.of(node, child, grandchild);
    return List.of(
        new Scenario("nothing", all, List.of(RawZkRequests.read(4, n, false))),
        new Scenario("create node", List.of(), List.of(node)),
        new Scenario("create child", List.of(node), List.of(child)),
        new Scenario("create grandchild", List.of(node, child), List.of(grandchild)),
        new Scenario(
            "create container",
            List.of(node),
            List.of(RawZkRequests.create(19, n + "/k", null, RawZkRequests.OPEN, 4))),
        new Scenario("create sibling", List.of(node), List.of(RawZkRequests.create(n + "x", ""))),
        new Scenario(
            "set node", all, List.of(RawZkRequests.setData(n, RawZkRequests.utf8("1"), -1))),
        new Scenario(
            "set child",
            all,
            List.of(RawZkRequests.setData(n + "/c", RawZkRequests.utf8("1"), -1))),
        new Scenario("set grandchild", all, List.of(RawZkRequests.setData(n + "/c/g", null, -1))),
        new Scenario(
            "set ACL of node", all, List.of(RawZkRequests.setAcl(n, RawZkRequests.OPEN, -1))),
        new Scenario(
            "set ACL of child",
            all,
            List.of(RawZkRequests.setAcl(n + "/c", RawZkRequests.OPEN, -1))),
        new Scenario("delete node", List.of(node), List.of(RawZkRequests.delete(n, -1))),
        new Scenario(
            "delete child", List.of(node, child), List.of(RawZkRequests.delete(n + "/c", -1))),
        new Scenario("delete grandchild", all, List.of(RawZkRequests.delete(n + "/c/g", -1))),
        new Scenario("fail to delete", all, List.of(RawZkRequests.delete(n, -1))),
        new Scenario("fail to set", all, List.of(RawZkRequests.setData(n, null, 77))),
        new Scenario(
            "delete and create",
            List.of(node),
            List.of(
                RawZkRequests.delete(n, -1),
                node,
                RawZkRequests.setData(n, null, -1),
                RawZkRequests.delete(n, -1))),
        new Scenario(
            "twice the same",
            all,
            List.of(
                RawZkRequests.setData(n, null, -1),
                RawZkRequests.setData(n, null, -1),
                RawZkRequests.create(n + "/d", ""))),
        new Scenario(
            "multi of all",
            List.of(node),
            List.of(
                RawZkRequests.multi(
                    child,
                    RawZkRequests.setData(n, RawZkRequests.utf8("2"), -1),
                    RawZkRequests.check(n, 1),
                    grandchild,
                    RawZkRequests.delete(n + "/c/g", -1),
                    RawZkRequests.delete(n + "/c", -1),
                    RawZkRequests.delete(n, -1)))),
        new Scenario(
            "multi that fails",
            List.of(node),
            List.of(
                RawZkRequests.multi(
                    child, RawZkRequests.setData(n, null, -1), RawZkRequests.check(n, 77)))));
  }

  private static List<List<Kind>> kinds() {
    List<List<Kind>> kinds = new ArrayList<>();
    for (Kind kind : Kind.values()) {
      kinds.add(List.of(kind));
    }
    for (Kind one : Kind.values()) {
      for (Kind other : Kind.values()) {
        if (one != other) {
          kinds.add(List.of(one, other));
        }
      }
    }
    kinds.add(List.of(Kind.values()));
    return kinds;
  }

  @Test
  void firesSameEventsInSameOrderAsApache() {
    Map<String, Map<String, String>> table = new LinkedHashMap<>();
    try {
      servers.assertSameResults(port -> runMatrix(port, table));
    } finally {
      System.out.println(text(table));
    }
  }

  private static List<String> runMatrix(int port, Map<String, Map<String, String>> table) {
    try (RawZkSession actor = RawZkSession.open(port);
        RawZkSession watcher = RawZkSession.open(port)) {
      List<String> lines = new ArrayList<>();
      int cell = 0;
      for (List<Kind> kinds : kinds()) {
        for (int i = 0; i < scenarios("/").size(); i++) {
          String path = "/watched" + cell++;
          Scenario scenario = scenarios(path).get(i);
          lines.add(kinds + ", " + scenario.name);
          if (!scenario.before.isEmpty()) {
            lines.addAll(actor.exchange(scenario.before).lines());
          }
          lines.addAll(
              watcher.exchange(kinds.stream().map(kind -> kind.at(path)).toList()).lines());
          List<RawZkResponse> received = new ArrayList<>();
          for (RawZkRequest op : scenario.ops) {
            lines.addAll(actor.exchange(op).lines());
            List<RawZkResponse> latest = watcher.exchange(RawZkRequests.sync("/")).responses();
            received.addAll(latest);
            lines.addAll(latest.stream().map(RawZkResponse::toString).toList());
          }
          lines.addAll(watcher.exchange(checks(path)).lines());
          lines.addAll(watcher.exchange(RawZkRequests.removeWatches(path, 3)).lines());
          if (kinds.size() == 1) {
            table
                .computeIfAbsent(scenario.name, key -> new LinkedHashMap<>())
                .merge(kinds.get(0).toString(), events(received, path), ZkWatchCompatTest::merged);
          }
        }
      }
      return lines;
    }
  }

  private static List<RawZkRequest> checks(String path) {
    List<RawZkRequest> checks = new ArrayList<>();
    for (int kind : CHECKED_KINDS) {
      checks.add(RawZkRequests.checkWatches(path, kind));
    }
    return checks;
  }

  private static String events(List<RawZkResponse> responses, String path) {
    String events =
        responses.stream()
            .filter(response -> response.xid() == RawZkResponse.EVENT_XID)
            .map(response -> event(response.text(), path))
            .collect(Collectors.joining(", "));
    return events.isEmpty() ? "-" : events;
  }

  private static String event(String text, String path) {
    String[] words = text.split(" ", -1);
    int type = Integer.parseInt(words[1].substring("type=".length()));
    return EVENTS.get(type) + " " + words[3].replace(path, "N");
  }

  private static String merged(String apache, String castellan) {
    return apache.equals(castellan) ? apache : apache + " | " + castellan;
  }

  private static String text(Map<String, Map<String, String>> table) {
    StringBuilder text = new StringBuilder("\nEvents (Apache | Castellan where they differ)\n");
    table.forEach(
        (scenario, cells) -> {
          text.append(scenario).append('\n');
          cells.forEach(
              (kind, events) -> text.append(String.format("    %-14s %s%n", kind, events)));
        });
    return text.toString();
  }

  @Test
  void deliversWatchEventBeforeResponseToOwnWrite() {
    servers.assertSameResults(
        port -> {
          try (RawZkSession session = RawZkSession.open(port)) {
            List<String> lines =
                session
                    .exchange(
                        RawZkRequests.addWatch("/own", 0),
                        RawZkRequests.addWatch("/own", 1),
                        RawZkRequests.create("/own", "0"),
                        RawZkRequests.read(4, "/own", true),
                        RawZkRequests.setData("/own", null, -1),
                        RawZkRequests.read(8, "/own", true),
                        RawZkRequests.create("/own/child", ""),
                        RawZkRequests.multi(
                            RawZkRequests.delete("/own/child", -1),
                            RawZkRequests.delete("/own", -1)),
                        RawZkRequests.read(3, "/own", true),
                        RawZkRequests.create(1, "/own", null, RawZkRequests.OPEN, 1),
                        RawZkRequests.closeSession())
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

  @Test
  void firesWatchesForEphemeralNodesOnSessionClose() {
    servers.assertSameResults(
        port -> {
          try (RawZkSession watcher = RawZkSession.open(port);
              RawZkSession owner = RawZkSession.open(port)) {
            List<String> lines = new ArrayList<>();
            lines.addAll(owner.exchange(RawZkRequests.create("/gone", "")).lines());
            lines.addAll(
                owner
                    .exchange(RawZkRequests.create(1, "/gone/with", null, RawZkRequests.OPEN, 1))
                    .lines());
            for (Kind kind : Kind.values()) {
              lines.addAll(watcher.exchange(kind.at("/gone")).lines());
              lines.addAll(watcher.exchange(kind.at("/gone/with")).lines());
            }
            lines.addAll(owner.exchange(RawZkRequests.closeSession()).lines());
            lines.addAll(watcher.exchange(RawZkRequests.read(8, "/gone", false)).lines());
            return lines;
          }
        });
  }

  /** ZOOKEEPER-4799: a client without READ permission gets no event, and its watch is consumed. */
  @Test
  void suppressesEventsWithoutReadPermission() {
    List<String> creatorOnly = List.of("auth::31");
    servers.assertSameResults(
        port -> {
          try (RawZkSession actor = RawZkSession.open(port);
              RawZkSession watcher = RawZkSession.open(port)) {
            List<String> lines =
                new ArrayList<>(actor.exchange(RawZkRequests.auth("digest", "a:b")).lines());
            for (Kind kind : Kind.values()) {
              String path = "/secret-" + kind;
              lines.addAll(
                  watcher.exchange(kind.at(path), RawZkRequests.addWatch(path, 1)).lines());
              for (RawZkRequest op :
                  List.of(
                      RawZkRequests.create(1, path, null, creatorOnly, 0),
                      RawZkRequests.setData(path, null, -1),
                      RawZkRequests.create(1, path + "/open", null, RawZkRequests.OPEN, 0),
                      RawZkRequests.setAcl(path, RawZkRequests.OPEN, -1),
                      RawZkRequests.create(1, path + "/hidden", null, creatorOnly, 0),
                      RawZkRequests.delete(path + "/hidden", -1),
                      RawZkRequests.delete(path + "/open", -1),
                      RawZkRequests.setAcl(path, creatorOnly, -1),
                      RawZkRequests.delete(path, -1))) {
                lines.addAll(actor.exchange(op).lines());
                lines.addAll(watcher.exchange(kind.at(path)).lines());
              }
              lines.addAll(watcher.exchange(checks(path)).lines());
            }
            return lines;
          }
        });
  }

  @Test
  void removeWatchesRemovesOnlyRequestedType() {
    servers.assertSameResults(
        port -> {
          try (RawZkSession session = RawZkSession.open(port)) {
            List<RawZkRequest> ops = new ArrayList<>();
            int row = 0;
            for (List<Kind> kinds : kinds()) {
              for (int removed = 0; removed <= 6; removed++) {
                String path = "/removed" + row++;
                ops.add(RawZkRequests.create(path, ""));
                kinds.forEach(kind -> ops.add(kind.at(path)));
                ops.add(RawZkRequests.removeWatches(path, removed));
                ops.addAll(checks(path));
                ops.add(RawZkRequests.setData(path, null, -1));
                ops.add(RawZkRequests.create(path + "/c", ""));
                ops.add(RawZkRequests.delete(path + "/c", -1));
                ops.add(RawZkRequests.delete(path, -1));
                ops.add(RawZkRequests.removeWatches(path + "/c", removed));
                ops.addAll(checks(path));
              }
            }
            return session.exchange(ops).lines();
          }
        });
  }

  @Test
  void setWatchesFiresMissedEventsAndRestoresOtherWatches() {
    servers.assertSameResults(ZkWatchCompatTest::missed);
  }

  private static List<String> missed(int port) {
    List<String> lines = new ArrayList<>();
    try (RawZkSession actor = RawZkSession.open(port)) {
      for (int lists : new int[] {3, 5}) {
        String root = "/back" + lists;
        List<String> changes =
            List.of("same", "set", "child", "acl", "deleted", "again", "missing", "made", "mine");
        List<RawZkRequest> before = new ArrayList<>(List.of(RawZkRequests.create(root, "")));
        for (String name : changes.subList(0, 6)) {
          before.add(RawZkRequests.create(root + "/" + name, ""));
        }
        List<RawZkResponse> responses = actor.exchange(before).responses();
        lines.addAll(responses.stream().map(RawZkResponse::toString).toList());
        long seen = responses.get(responses.size() - 1).zxid();
        RawZkSession watcher = RawZkSession.open(port);
        List<RawZkRequest> meanwhile =
            List.of(
                RawZkRequests.setData(root + "/set", null, -1),
                RawZkRequests.create(root + "/child/new", ""),
                RawZkRequests.setAcl(root + "/acl", RawZkRequests.OPEN, -1),
                RawZkRequests.delete(root + "/deleted", -1),
                RawZkRequests.delete(root + "/again", -1),
                RawZkRequests.create(root + "/again", ""),
                RawZkRequests.create(root + "/made", ""),
                RawZkRequests.create(1, root + "/mine", null, List.of("ip:10.1.2.3:31"), 0));
        lines.addAll(actor.exchange(meanwhile).lines());
        List<String> paths = changes.stream().map(name -> root + "/" + name).toList();
        List<List<String>> all = new ArrayList<>();
        for (int i = 0; i < lists; i++) {
          all.add(paths);
        }
        for (long since : new long[] {seen, 0, Long.MAX_VALUE}) {
          try (RawZkSession reconnected = watcher.reconnect(port, seen)) {
            lines.addAll(reconnected.exchange(RawZkRequests.setWatches(since, all)).lines());
            paths.forEach(path -> lines.addAll(reconnected.exchange(checks(path)).lines()));
            for (String name : List.of("same", "set", "child", "missing", "made")) {
              String path = root + "/" + name;
              lines.addAll(actor.exchange(RawZkRequests.create(path, "")).lines());
              lines.addAll(actor.exchange(RawZkRequests.setData(path, null, -1)).lines());
              lines.addAll(actor.exchange(RawZkRequests.create(path + "/c", "")).lines());
              lines.addAll(actor.exchange(RawZkRequests.delete(path + "/c", -1)).lines());
              lines.addAll(reconnected.exchange(RawZkRequests.sync("/")).lines());
            }
            lines.addAll(actor.exchange(RawZkRequests.delete(root + "/missing", -1)).lines());
            watcher = reconnected;
          }
        }
      }
    }
    return lines;
  }
}
