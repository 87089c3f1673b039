package io.castellan.compat.zk;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkResponse;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that container and TTL nodes are deleted in exactly the cases in which Apache ZooKeeper
 * deletes them.
 */
@ExtendWith(ProcessLeakCheck.class)
class ContainerAndTtlNodesCompatTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int NO_NODE = -101;
  private static final long LONG_MS = 3_600_000;

  @ParameterizedTest
  @CsvSource({
    "default, for ever, -Dznode.container.maxPerMinute=100000, ''",
    "never-used, for a while, -Dznode.container.maxNeverUsedIntervalMs=1, ''",
    "ttl-emulation, for ever, -Dznode.container.maxPerMinute=6000, emulate353TTLNodes=true"
  })
  void deletesEmptyContainersAndExpiredTtlNodesLikeApache(
      String name, String neverUsedRetention, String flag, String line) throws Exception {
    List<String> lines = new ArrayList<>(List.of("extendedTypesEnabled=true"));
    if (!line.isEmpty()) {
      lines.add(line);
    }
    try (ApacheAndCastellanZkServers servers =
        new ApacheAndCastellanZkServers(
            directory -> lines, "-Dznode.container.checkIntervalMs=500", flag)) {
      servers.assertSameResults(
          "containers-" + name, port -> observeDeletions(port, neverUsedRetention));
    }
  }

  private static List<String> observeDeletions(int port, String neverUsedRetention) {
    List<String> expectedDeletions =
        new ArrayList<>(List.of("/used", "/emptied", "/outer/inner", "/outer", "/brief", "/late"));
    if (neverUsedRetention.equals("for a while")) {
      expectedDeletions.add("/unused");
    }
    try (RawZkSession session = RawZkSession.open(port);
        RawZkSession watcher = RawZkSession.open(port)) {
      List<String> results = new ArrayList<>();
      watcher.exchange(RawZkRequestFactory.addWatch("/", 1));
      for (RawZkRequest op : setupOperations()) {
        RawZkResponse response = session.exchange(op).responses().get(0);
        results.add(op + ": " + response.error() + " " + owner(response.text()));
      }
      for (String path : expectedDeletions) {
        Await.until(
            path + " to be deleted",
            TIMEOUT,
            () ->
                session
                        .exchange(RawZkRequestFactory.read(3, path, false))
                        .responses()
                        .get(0)
                        .error()
                    == NO_NODE);
      }
      // Create a marker container znode, delete its only child, and wait until the server deletes
      // the marker. That proves that the server has scanned for empty containers once more.
      session.exchange(
          RawZkRequestFactory.multi(
              container("/marker"), RawZkRequestFactory.create("/marker/x", "")));
      session.exchange(RawZkRequestFactory.delete("/marker/x", -1));
      Await.until(
          "the next container check",
          TIMEOUT,
          () ->
              session
                      .exchange(RawZkRequestFactory.read(3, "/marker", false))
                      .responses()
                      .get(0)
                      .error()
                  == NO_NODE);
      results.addAll(
          watcher.exchange(RawZkRequestFactory.sync("/")).responses().stream()
              .map(RawZkResponse::text)
              .filter(text -> text.startsWith("event type=2"))
              // sort the deletion events, because Apache ZooKeeper deletes the nodes in an
              // unspecified order
              .sorted()
              .toList());
      results.add(
          session.exchange(RawZkRequestFactory.read(8, "/", false)).responses().get(0).text());
      results.add(
          session
              .exchange(RawZkRequestFactory.getAllChildrenNumber("/"))
              .responses()
              .get(0)
              .text());
      return results;
    }
  }

  /**
   * Extracts the ephemeralOwner field from a formatted stat. Servers store a node's TTL in that
   * field, but must not show it to clients.
   */
  private static String owner(String text) {
    int at = text.indexOf("owner=");
    return at < 0 ? "" : text.substring(at, text.indexOf(' ', at));
  }

  private static List<RawZkRequest> setupOperations() {
    // A container or TTL znode that the test expects to survive is created in the same multi as its
    // child. It is then never childless, so the server cannot delete it.
    return List.of(
        RawZkRequestFactory.multi(
            container("/used"),
            RawZkRequestFactory.create(1, "/used/child", null, RawZkRequestFactory.OPEN, 1)),
        RawZkRequestFactory.delete("/used/child", -1),
        RawZkRequestFactory.create(19, "/unused", null, RawZkRequestFactory.OPEN, 4),
        RawZkRequestFactory.multi(
            container("/occupied"), RawZkRequestFactory.create("/occupied/child", "")),
        RawZkRequestFactory.multi(
            container("/emptied"),
            RawZkRequestFactory.create("/emptied/a", ""),
            RawZkRequestFactory.create("/emptied/b", "")),
        RawZkRequestFactory.multi(
            RawZkRequestFactory.delete("/emptied/a", -1),
            RawZkRequestFactory.delete("/emptied/b", -1)),
        RawZkRequestFactory.multi(
            container("/outer"),
            container("/outer/inner"),
            RawZkRequestFactory.create("/outer/inner/child", "")),
        RawZkRequestFactory.delete("/outer/inner/child", -1),
        RawZkRequestFactory.createTtl("/brief", RawZkRequestFactory.OPEN, 5, 1),
        RawZkRequestFactory.multi(
            RawZkRequestFactory.createTtl("/held", RawZkRequestFactory.OPEN, 5, 1),
            RawZkRequestFactory.create("/held/child", "")),
        RawZkRequestFactory.createTtl("/long", RawZkRequestFactory.OPEN, 5, LONG_MS),
        RawZkRequestFactory.createTtl("/late", RawZkRequestFactory.OPEN, 5, 700),
        RawZkRequestFactory.setData("/late", RawZkRequestFactory.utf8("touched"), 0),
        RawZkRequestFactory.createTtl("/numbered-", RawZkRequestFactory.OPEN, 6, LONG_MS),
        // The create opcode ignores the container flag (4) and creates a persistent znode.
        RawZkRequestFactory.create(1, "/plain", null, RawZkRequestFactory.OPEN, 4),
        RawZkRequestFactory.create("/plain/child", ""),
        RawZkRequestFactory.delete("/plain/child", -1),
        RawZkRequestFactory.create("/persistent", ""));
  }

  private static RawZkRequest container(String path) {
    return RawZkRequestFactory.create(19, path, null, RawZkRequestFactory.OPEN, 4);
  }
}
