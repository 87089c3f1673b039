package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.raw.JuteRequestBytesBuilder;
import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkResponse;
import io.castellan.compat.raw.RawZkSession;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Checks that Castellan handles unknown, oversized, deeply nested and very large requests as Apache
 * ZooKeeper does.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkRequestEdgeCasesTest {
  private static final int MAX_FRAME = 0xfffff;
  private static final int HEADER = 8;
  private static final int UNIMPLEMENTED = -6;

  /**
   * The opcodes that are not compared with Apache ZooKeeper: createSession, deleteContainer, auth
   * and sasl.
   *
   * <p>Unlike Castellan, Apache ZooKeeper accepts createSession within an existing session. When a
   * client sends deleteContainer, Castellan returns an error, but Apache ZooKeeper runs it or
   * closes the connection. After a malformed auth request, Apache ZooKeeper closes the connection
   * without an error response. The response to sasl depends on the server's config.
   */
  private static final Set<Integer> EXCLUDED_OPCODES = Set.of(-10, 20, 100, 102);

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
  Stream<DynamicTest> responsesMatchApache() {
    return Stream.of(
        dynamicTest("opcodes", this::closesConnectionOnUnknownOpcode),
        dynamicTest("large frames", this::acceptsFramesUpToJuteMaxBuffer),
        dynamicTest("large multis", this::executesMultisWithTensOfThousandsOfOperations),
        dynamicTest("large acls", this::storesAclsWithTenThousandEntries),
        dynamicTest("long paths", this::responsesForVeryDeepAndVeryLongPathsMatchApache));
  }

  /** Sends each opcode except {@link #EXCLUDED_OPCODES} on a separate connection. */
  private void closesConnectionOnUnknownOpcode() throws Exception {
    servers.assertSameResults(
        "requests-opcodes",
        port -> {
          List<String> lines = new ArrayList<>();
          for (int type = -12; type <= 110; type++) {
            if (EXCLUDED_OPCODES.contains(type)) {
              continue;
            }
            RawZkRequest op =
                new RawZkRequest(
                    "operation " + type,
                    type,
                    new JuteRequestBytesBuilder().writeString("/zookeeper"),
                    "");
            try (RawZkSession session = RawZkSession.open(port)) {
              RawZkSession.ExchangeResult result = session.exchange(op);
              List<Integer> errors = result.responses().stream().map(RawZkResponse::error).toList();
              // After an UNIMPLEMENTED error, wait for the server to close the connection. Apache
              // ZooKeeper does not always close it at once: it may still respond to the ping that
              // the test sends after each request.
              boolean closed =
                  result.closed() || (errors.contains(UNIMPLEMENTED) && session.awaitClose());
              lines.add(op + " " + errors + (closed ? " closed" : ""));
            }
          }
          return lines;
        });
  }

  /** Sends frames just below, at and above jute.maxbuffer. */
  private void acceptsFramesUpToJuteMaxBuffer() throws Exception {
    servers.assertSameResults(
        "requests-large-frames",
        port -> {
          List<String> lines = new ArrayList<>();
          int overheadBytes =
              RawZkRequestFactory.create(1, "/long", new byte[0], RawZkRequestFactory.OPEN, 0)
                      .body()
                      .length
                  + HEADER;
          for (int over : new int[] {-1, 0, 1, 1000}) {
            String path = "/long" + (over + 1);
            int length = MAX_FRAME + over - overheadBytes - path.length() + "/long".length();
            try (RawZkSession session = RawZkSession.open(port)) {
              RawZkSession.ExchangeResult created =
                  session.exchange(
                      RawZkRequestFactory.create(
                          15, path, new byte[length], RawZkRequestFactory.OPEN, 0));
              lines.add(over + " over: " + created.lines());
              if (!created.closed()) {
                lines.addAll(session.exchange(RawZkRequestFactory.read(3, path, false)).lines());
                lines.addAll(
                    session
                        .exchange(RawZkRequestFactory.setData(path, new byte[length + 8], 0))
                        .lines());
                RawZkResponse read =
                    session.exchange(RawZkRequestFactory.read(4, path, false)).responses().get(0);
                lines.add("read " + read.text().length());
              }
            }
          }
          for (int length : new int[] {-1, Integer.MIN_VALUE, Integer.MAX_VALUE, 0, 3, 7}) {
            try (RawZkSession session = RawZkSession.open(port)) {
              lines.add("length " + length + ": " + session.exchangeLengthPrefix(length).lines());
            }
          }
          return lines;
        });
  }

  private void executesMultisWithTensOfThousandsOfOperations() throws Exception {
    int count = 40_000; // The largest request must stay below jute.maxbuffer.
    servers.assertSameResults(
        "requests-large-multis",
        port -> {
          try (RawZkSession session = RawZkSession.open(port)) {
            List<String> lines =
                new ArrayList<>(session.exchange(RawZkRequestFactory.create("/many", "")).lines());
            RawZkRequest check = RawZkRequestFactory.check("/many", -1);
            lines.addAll(
                summary(
                    session.exchange(
                        RawZkRequestFactory.multi(
                            Collections.nCopies(count, check).toArray(RawZkRequest[]::new)))));
            List<RawZkRequest> failing = new ArrayList<>(Collections.nCopies(count - 2, check));
            failing.add(count / 2, RawZkRequestFactory.delete("/gone", -1));
            lines.addAll(
                summary(
                    session.exchange(
                        RawZkRequestFactory.multi(failing.toArray(RawZkRequest[]::new)))));
            List<RawZkRequest> creates =
                IntStream.range(0, count / 4)
                    .mapToObj(i ->
                        RawZkRequestFactory.create(
                            1, "/many/" + i, null, RawZkRequestFactory.OPEN, 0))
                    .collect(Collectors.toList());
            lines.addAll(
                summary(
                    session.exchange(
                        RawZkRequestFactory.multi(creates.toArray(RawZkRequest[]::new)))));
            creates.add(RawZkRequestFactory.create("/many/1", ""));
            lines.addAll(
                summary(
                    session.exchange(
                        RawZkRequestFactory.multi(creates.toArray(RawZkRequest[]::new)))));
            lines.addAll(summary(session.exchange(RawZkRequestFactory.read(12, "/many", false))));
            RawZkRequest[] deletes =
                IntStream.range(0, count / 4)
                    .mapToObj(i -> RawZkRequestFactory.delete("/many/" + i, 0))
                    .toArray(RawZkRequest[]::new);
            lines.addAll(summary(session.exchange(RawZkRequestFactory.multi(deletes))));
            lines.addAll(session.exchange(RawZkRequestFactory.read(12, "/many", false)).lines());
            lines.addAll(session.exchange(RawZkRequestFactory.multi()).lines());
            assertFalse(lines.contains("closed"), lines::toString);
            return lines;
          }
        });
  }

  /** Abbreviates long responses to their start, end and hash. */
  private static List<String> summary(RawZkSession.ExchangeResult result) {
    return result.lines().stream()
        .map(line ->
            line.length() < 2000
                ? line
                : line.substring(0, 200)
                    + " ... "
                    + line.substring(line.length() - 200)
                    + " hash "
                    + line.hashCode())
        .toList();
  }

  private void storesAclsWithTenThousandEntries() throws Exception {
    List<String> acl =
        IntStream.range(0, 10_000)
            .mapToObj(i -> "ip:10." + i / 250 + "." + i % 250 + ".0/24:" + (1 + i % 31))
            .collect(Collectors.toCollection(ArrayList::new));
    List<String> last = new ArrayList<>(acl.subList(0, 9_999));
    last.add("world:anyone:31");
    last.addAll(acl.subList(0, 5_000));
    List<String> invalid = new ArrayList<>(acl);
    invalid.add("nonsense:x:31");
    servers.assertSameResults(
        "requests-large-acls",
        port -> {
          try (RawZkSession session = RawZkSession.open(port)) {
            List<String> lines = new ArrayList<>();
            // Send the requests one at a time. If a request is pipelined behind a setACL, an Apache
            // ZooKeeper leader checks it against the old ACL.
            for (RawZkRequest op :
                List.of(
                    RawZkRequestFactory.create(1, "/listed", null, last, 0),
                    RawZkRequestFactory.getAcl("/listed"),
                    RawZkRequestFactory.setData("/listed", null, -1),
                    RawZkRequestFactory.create(1, "/listed/child", null, acl, 0),
                    RawZkRequestFactory.getAcl("/listed/child"),
                    RawZkRequestFactory.read(4, "/listed/child", false),
                    RawZkRequestFactory.setAcl("/listed", invalid, -1),
                    RawZkRequestFactory.setAcl("/listed", acl, -1),
                    RawZkRequestFactory.getAcl("/listed"),
                    RawZkRequestFactory.setData("/listed", null, -1),
                    RawZkRequestFactory.setAcl("/listed", last, -1))) {
              lines.addAll(summary(session.exchange(op)));
            }
            return lines;
          }
        });
  }

  private void responsesForVeryDeepAndVeryLongPathsMatchApache() throws Exception {
    servers.assertSameResults(
        "requests-long-paths",
        port -> {
          try (RawZkSession session = RawZkSession.open(port)) {
            List<RawZkRequest> ops = new ArrayList<>();
            StringBuilder path = new StringBuilder();
            for (int i = 0; i < 2_000; i++) {
              ops.add(
                  RawZkRequestFactory.create(
                      1, path.append("/d").toString(), null, RawZkRequestFactory.OPEN, 0));
            }
            List<String> lines = new ArrayList<>(summary(session.exchange(ops)));
            String deepest = path.toString();
            lines.addAll(
                session
                    .exchange(
                        RawZkRequestFactory.addWatch("/d", 1),
                        RawZkRequestFactory.setData(deepest, RawZkRequestFactory.utf8("deep"), 0),
                        RawZkRequestFactory.read(4, deepest, true),
                        RawZkRequestFactory.read(3, deepest + "/d", false),
                        RawZkRequestFactory.getAllChildrenNumber("/d"),
                        RawZkRequestFactory.getAllChildrenNumber("/"),
                        RawZkRequestFactory.delete("/d", -1),
                        RawZkRequestFactory.create(
                            1, "/" + "n".repeat(100_000), null, RawZkRequestFactory.OPEN, 2),
                        RawZkRequestFactory.create(
                            1, "/d".repeat(100_000), null, RawZkRequestFactory.OPEN, 0),
                        RawZkRequestFactory.read(3, "/d".repeat(100_000), false),
                        RawZkRequestFactory.delete(deepest, 1))
                    .lines());
            return lines;
          }
        });
  }

  /** A sequential node's suffix is its parent's cversion, which is an int and so can overflow. */
  @Test
  void sequenceNumbersAndVersionsOverflowLikeApache() throws Exception {
    try (ApacheAndCastellanZkServers overflowing =
        new ApacheAndCastellanZkServers(directory -> {
          ZkCounterOverflowFixture.writeLog(directory);
          return List.of("snapshot.trust.empty=true");
        })) {
      overflowing.assertSameResults(
          "requests-overflow",
          port -> {
            try (RawZkSession session = RawZkSession.open(port)) {
              List<String> lines = new ArrayList<>();
              for (int i = 0; i < 6; i++) {
                lines.addAll(
                    session
                        .exchange(
                            RawZkRequestFactory.create(
                                15, "/counted/n-", null, RawZkRequestFactory.OPEN, 2))
                        .lines());
                lines.addAll(
                    session.exchange(RawZkRequestFactory.read(12, "/counted", false)).lines());
              }
              lines.addAll(
                  session
                      .exchange(RawZkRequestFactory.setData("/versions", null, Integer.MAX_VALUE))
                      .lines());
              lines.addAll(
                  session.exchange(RawZkRequestFactory.setData("/versions", null, -1)).lines());
              lines.addAll(
                  session
                      .exchange(RawZkRequestFactory.setData("/versions", null, Integer.MIN_VALUE))
                      .lines());
              lines.addAll(
                  session
                      .exchange(
                          RawZkRequestFactory.setAcl("/versions", RawZkRequestFactory.OPEN, -1))
                      .lines());
              return lines;
            }
          });
    }
  }
}
