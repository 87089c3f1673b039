package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.Await;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequests;
import io.castellan.compat.raw.RawZkSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Checks that the audit log matches Apache ZooKeeper's for successful and failed operations. */
@ExtendWith(ProcessLeakCheck.class)
class ZkAuditLogCompatTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final String LOGGER = "Slf4jAuditLogger";
  private static final byte[] DATA = RawZkRequests.utf8("d");

  /** The number of ephemeral nodes that are deleted when the session closes. */
  private static final long EPHEMERAL_COUNT = 3;

  private static final List<RawZkRequest> OPS =
      List.of(
          RawZkRequests.create("/a", "x"),
          RawZkRequests.create("/a", "x"),
          RawZkRequests.create("/none/a", "x"),
          RawZkRequests.create("no path", "x"),
          RawZkRequests.create("/a/tab\tuser=root", "x"),
          RawZkRequests.create(1, "/a/e", DATA, RawZkRequests.OPEN, 1),
          RawZkRequests.create(1, "/a/s", DATA, RawZkRequests.OPEN, 2),
          RawZkRequests.create(15, "/a/es", DATA, RawZkRequests.OPEN, 3),
          RawZkRequests.create(1, "/none/s", DATA, RawZkRequests.OPEN, 2),
          RawZkRequests.create(15, "/a/two", DATA, RawZkRequests.OPEN, 0),
          RawZkRequests.create(19, "/a/container", DATA, RawZkRequests.OPEN, 4),
          RawZkRequests.createTtl("/a/ttl", RawZkRequests.OPEN, 5, 100_000),
          RawZkRequests.createTtl("/a/ttls", RawZkRequests.OPEN, 6, 100_000),
          RawZkRequests.setData("/a", DATA, -1),
          RawZkRequests.setData("/a", DATA, 17),
          RawZkRequests.setData("/none", DATA, -1),
          RawZkRequests.delete("/a/two", -1),
          RawZkRequests.delete("/a", -1),
          RawZkRequests.delete("/none", -1),
          RawZkRequests.read(4, "/a", false),
          RawZkRequests.setAcl("/a", List.of("world:anyone:31", "ip:127.0.0.1:1"), -1),
          RawZkRequests.setAcl("/none", RawZkRequests.OPEN, -1),
          RawZkRequests.setAcl("/a", List.of("nosuch:x:21"), -1),
          RawZkRequests.auth("digest", "bob:secret"),
          RawZkRequests.setAcl("/a", List.of("auth::31"), -1),
          RawZkRequests.create(1, "/a/own", DATA, List.of("auth::31"), 0),
          RawZkRequests.multi(
              RawZkRequests.create("/a/m", "x"),
              RawZkRequests.create(1, "/a/me", DATA, RawZkRequests.OPEN, 1),
              RawZkRequests.create(1, "/a/ms", DATA, RawZkRequests.OPEN, 2),
              RawZkRequests.create(19, "/a/mc", DATA, RawZkRequests.OPEN, 4),
              RawZkRequests.createTtl("/a/mt", RawZkRequests.OPEN, 5, 100_000),
              RawZkRequests.setData("/a/m", DATA, -1),
              RawZkRequests.check("/a", -1),
              RawZkRequests.delete("/a/m", -1)),
          RawZkRequests.multi(
              RawZkRequests.create("/a/m2", "x"), RawZkRequests.setData("/none", DATA, -1)),
          RawZkRequests.multi(RawZkRequests.check("/a", 99)),
          RawZkRequests.multi(),
          RawZkRequests.reconfig("server.1=a:1:2", null, null, -1),
          RawZkRequests.sync("/a"),
          RawZkRequests.closeSession());

  @Test
  void auditLogMatchesApache() {
    try (ZkServerPair servers =
        new ZkServerPair(
            "audit",
            directory -> {},
            List.of("audit.enable=true", "extendedTypesEnabled=true"),
            List.of())) {
      servers.onBoth(ZkAuditLogCompatTest::runOperations);
      Await.until(
          "the audit lines for the deleted ephemeral nodes",
          TIMEOUT,
          () ->
              lines(servers.outputs().apache()).stream()
                          .filter(ZkAuditLogCompatTest::isEphemeralDeletion)
                          .count()
                      == EPHEMERAL_COUNT
                  && lines(servers.outputs().castellan()).stream()
                          .filter(ZkAuditLogCompatTest::isEphemeralDeletion)
                          .count()
                      == EPHEMERAL_COUNT);
      servers.stop();
      List<String> apache = lines(servers.outputs().apache());
      List<String> castellan = lines(servers.outputs().castellan());
      apache.forEach(System.out::println);
      assertTrue(apache.size() > OPS.size(), "Apache ZooKeeper logged the operations");
      assertEquals(String.join("\n", apache), String.join("\n", castellan));
    }
  }

  private static List<String> runOperations(int port) {
    try (RawZkSession session = RawZkSession.open(port)) {
      return session.exchange(OPS).lines();
    }
  }

  private static boolean isEphemeralDeletion(String line) {
    return line.contains("OnSessionCloseOrExpire");
  }

  /**
   * Extracts the audit lines, masking session IDs and sorting the ephemeral deletions, whose order
   * is undefined.
   */
  private static List<String> lines(String output) {
    List<String> lines =
        Arrays.stream(output.split("\n", -1))
            .filter(line -> line.contains(LOGGER))
            .map(line -> line.replaceFirst(".*" + LOGGER + " (- )?", ""))
            .map(line -> line.replaceAll("session=0x\\p{XDigit}+", "session=0x1"))
            .toList();
    List<String> deletions =
        lines.stream().filter(ZkAuditLogCompatTest::isEphemeralDeletion).sorted().toList();
    List<String> rest = lines.stream().filter(line -> !isEphemeralDeletion(line)).toList();
    List<String> all = new ArrayList<>(rest);
    all.addAll(deletions);
    return all;
  }
}
