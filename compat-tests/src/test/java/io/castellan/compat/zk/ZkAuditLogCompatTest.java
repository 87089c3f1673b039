package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.Await;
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
  private static final byte[] DATA = RawZkRequestFactory.utf8("d");

  /** The number of ephemeral nodes that are deleted when the session closes. */
  private static final long EPHEMERAL_COUNT = 3;

  private static final List<RawZkRequest> OPS =
      List.of(
          RawZkRequestFactory.create("/a", "x"),
          RawZkRequestFactory.create("/a", "x"),
          RawZkRequestFactory.create("/none/a", "x"),
          RawZkRequestFactory.create("no path", "x"),
          RawZkRequestFactory.create("/a/tab\tuser=root", "x"),
          RawZkRequestFactory.create(1, "/a/e", DATA, RawZkRequestFactory.OPEN, 1),
          RawZkRequestFactory.create(1, "/a/s", DATA, RawZkRequestFactory.OPEN, 2),
          RawZkRequestFactory.create(15, "/a/es", DATA, RawZkRequestFactory.OPEN, 3),
          RawZkRequestFactory.create(1, "/none/s", DATA, RawZkRequestFactory.OPEN, 2),
          RawZkRequestFactory.create(15, "/a/two", DATA, RawZkRequestFactory.OPEN, 0),
          RawZkRequestFactory.create(19, "/a/container", DATA, RawZkRequestFactory.OPEN, 4),
          RawZkRequestFactory.createTtl("/a/ttl", RawZkRequestFactory.OPEN, 5, 100_000),
          RawZkRequestFactory.createTtl("/a/ttls", RawZkRequestFactory.OPEN, 6, 100_000),
          RawZkRequestFactory.setData("/a", DATA, -1),
          RawZkRequestFactory.setData("/a", DATA, 17),
          RawZkRequestFactory.setData("/none", DATA, -1),
          RawZkRequestFactory.delete("/a/two", -1),
          RawZkRequestFactory.delete("/a", -1),
          RawZkRequestFactory.delete("/none", -1),
          RawZkRequestFactory.read(4, "/a", false),
          RawZkRequestFactory.setAcl("/a", List.of("world:anyone:31", "ip:127.0.0.1:1"), -1),
          RawZkRequestFactory.setAcl("/none", RawZkRequestFactory.OPEN, -1),
          RawZkRequestFactory.setAcl("/a", List.of("nosuch:x:21"), -1),
          RawZkRequestFactory.auth("digest", "bob:secret"),
          RawZkRequestFactory.setAcl("/a", List.of("auth::31"), -1),
          RawZkRequestFactory.create(1, "/a/own", DATA, List.of("auth::31"), 0),
          RawZkRequestFactory.multi(
              RawZkRequestFactory.create("/a/m", "x"),
              RawZkRequestFactory.create(1, "/a/me", DATA, RawZkRequestFactory.OPEN, 1),
              RawZkRequestFactory.create(1, "/a/ms", DATA, RawZkRequestFactory.OPEN, 2),
              RawZkRequestFactory.create(19, "/a/mc", DATA, RawZkRequestFactory.OPEN, 4),
              RawZkRequestFactory.createTtl("/a/mt", RawZkRequestFactory.OPEN, 5, 100_000),
              RawZkRequestFactory.setData("/a/m", DATA, -1),
              RawZkRequestFactory.check("/a", -1),
              RawZkRequestFactory.delete("/a/m", -1)),
          RawZkRequestFactory.multi(
              RawZkRequestFactory.create("/a/m2", "x"),
              RawZkRequestFactory.setData("/none", DATA, -1)),
          RawZkRequestFactory.multi(RawZkRequestFactory.check("/a", 99)),
          RawZkRequestFactory.multi(),
          RawZkRequestFactory.reconfig("server.1=a:1:2", null, null, -1),
          RawZkRequestFactory.sync("/a"),
          RawZkRequestFactory.closeSession());

  @Test
  void auditLogMatchesApache() throws Exception {
    try (ApacheAndCastellanZkServers servers =
        new ApacheAndCastellanZkServers("audit.enable=true", "extendedTypesEnabled=true")) {
      List<String> log = servers.assertSameOn("audit-log", ZkAuditLogCompatTest::auditLog);
      assertTrue(log.size() > OPS.size(), "the operations were logged");
    }
  }

  private static List<String> auditLog(ApacheAndCastellanZkServers.Server server) {
    try (RawZkSession session = RawZkSession.open(server.port())) {
      session.exchange(OPS);
    }
    Await.until(
        "the audit lines for the deleted ephemeral nodes",
        TIMEOUT,
        () ->
            lines(server.process().output()).stream()
                    .filter(ZkAuditLogCompatTest::isEphemeralDeletion)
                    .count()
                == EPHEMERAL_COUNT);
    server.process().stop();
    return lines(server.process().output());
  }

  private static boolean isEphemeralDeletion(String line) {
    return line.contains("OnSessionCloseOrExpire");
  }

  /**
   * Extracts the audit lines, masking session IDs and the server's user, and sorting the ephemeral
   * deletions, whose order is undefined.
   */
  private static List<String> lines(String output) {
    String serverUser = "user=" + System.getProperty("user.name") + "\toperation=";
    List<String> lines =
        Arrays.stream(output.split("\n", -1))
            .filter(line -> line.contains(LOGGER))
            .map(line -> line.replaceFirst(".*" + LOGGER + " (- )?", ""))
            .map(line -> line.replaceAll("session=0x\\p{XDigit}+", "session=0x1"))
            .map(line -> line.replace(serverUser, "user=SERVER\toperation="))
            .toList();
    List<String> deletions =
        lines.stream().filter(ZkAuditLogCompatTest::isEphemeralDeletion).sorted().toList();
    List<String> rest = lines.stream().filter(line -> !isEphemeralDeletion(line)).toList();
    List<String> all = new ArrayList<>(rest);
    all.addAll(deletions);
    return all;
  }
}
