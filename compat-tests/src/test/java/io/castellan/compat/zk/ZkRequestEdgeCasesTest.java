package io.castellan.compat.zk;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.raw.RawJuteBuilder;
import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequests;
import io.castellan.compat.raw.RawZkResponse;
import io.castellan.compat.raw.RawZkSession;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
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
   * Opcodes that are not compared. Apache ZooKeeper lets a client send createSession within a
   * session. It runs deleteContainer for any client, or closes the connection without the error
   * that Castellan sends, as it also does for a malformed auth. The sasl response depends on the
   * server's config.
   */
  private static final Set<Integer> EXCLUDED_OPCODES = Set.of(-10, 20, 100, 102);

  private static ZkServerPair servers;

  @BeforeAll
  static void start() {
    servers = new ZkServerPair("odd");
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  /** Sends each opcode except {@link #EXCLUDED_OPCODES} on a separate connection. */
  @Test
  void closesConnectionOnUnknownOpcode() {
    servers.assertSameResults(
        port -> {
          List<String> lines = new ArrayList<>();
          for (int type = -12; type <= 110; type++) {
            if (EXCLUDED_OPCODES.contains(type)) {
              continue;
            }
            RawZkRequest op =
                new RawZkRequest(
                    "operation " + type, type, new RawJuteBuilder().writeString("/zookeeper"), "");
            try (RawZkSession session = RawZkSession.open(port)) {
              RawZkSession.ExchangeResult conversation = session.exchange(op);
              List<Integer> errors =
                  conversation.responses().stream().map(RawZkResponse::error).toList();
              // Apache ZooKeeper may respond to a ping between the error and the close.
              boolean closed =
                  conversation.closed() || (errors.contains(UNIMPLEMENTED) && session.awaitClose());
              lines.add(op + " " + errors + (closed ? " closed" : ""));
            }
          }
          return lines;
        });
  }

  /** Sends frames just below, at and above jute.maxbuffer. */
  @Test
  void acceptsFramesUpToJuteMaxBuffer() {
    servers.assertSameResults(
        port -> {
          List<String> lines = new ArrayList<>();
          int overheadBytes =
              RawZkRequests.create(1, "/long", new byte[0], RawZkRequests.OPEN, 0).body().length
                  + HEADER;
          for (int over : new int[] {-1, 0, 1, 1000}) {
            String path = "/long" + (over + 1);
            int length = MAX_FRAME + over - overheadBytes - path.length() + "/long".length();
            try (RawZkSession session = RawZkSession.open(port)) {
              RawZkSession.ExchangeResult created =
                  session.exchange(
                      RawZkRequests.create(15, path, new byte[length], RawZkRequests.OPEN, 0));
              lines.add(over + " over: " + created.lines());
              if (!created.closed()) {
                lines.addAll(session.exchange(RawZkRequests.read(3, path, false)).lines());
                lines.addAll(
                    session.exchange(RawZkRequests.setData(path, new byte[length + 8], 0)).lines());
                RawZkResponse read =
                    session.exchange(RawZkRequests.read(4, path, false)).responses().get(0);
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

  @Test
  void executesMultisWithTensOfThousandsOfOperations() {
    int count = 50_000;
    servers.assertSameResults(
        port -> {
          try (RawZkSession session = RawZkSession.open(port)) {
            List<String> lines =
                new ArrayList<>(session.exchange(RawZkRequests.create("/many", "")).lines());
            RawZkRequest check = RawZkRequests.check("/many", -1);
            lines.addAll(
                summary(
                    session.exchange(
                        RawZkRequests.multi(
                            Collections.nCopies(count, check).toArray(RawZkRequest[]::new)))));
            List<RawZkRequest> failing = new ArrayList<>(Collections.nCopies(count - 2, check));
            failing.add(count / 2, RawZkRequests.delete("/gone", -1));
            lines.addAll(
                summary(
                    session.exchange(RawZkRequests.multi(failing.toArray(RawZkRequest[]::new)))));
            List<RawZkRequest> creates =
                IntStream.range(0, count / 4)
                    .mapToObj(
                        i -> RawZkRequests.create(1, "/many/" + i, null, RawZkRequests.OPEN, 0))
                    .collect(Collectors.toList());
            lines.addAll(
                summary(
                    session.exchange(RawZkRequests.multi(creates.toArray(RawZkRequest[]::new)))));
            creates.add(RawZkRequests.create("/many/1", ""));
            lines.addAll(
                summary(
                    session.exchange(RawZkRequests.multi(creates.toArray(RawZkRequest[]::new)))));
            lines.addAll(summary(session.exchange(RawZkRequests.read(12, "/many", false))));
            RawZkRequest[] deletes =
                IntStream.range(0, count / 4)
                    .mapToObj(i -> RawZkRequests.delete("/many/" + i, 0))
                    .toArray(RawZkRequest[]::new);
            lines.addAll(summary(session.exchange(RawZkRequests.multi(deletes))));
            lines.addAll(session.exchange(RawZkRequests.read(12, "/many", false)).lines());
            lines.addAll(session.exchange(RawZkRequests.multi()).lines());
            return lines;
          }
        });
  }

  /** Abbreviates long responses to their start, end and hash. */
  private static List<String> summary(RawZkSession.ExchangeResult conversation) {
    return conversation.lines().stream()
        .map(
            line ->
                line.length() < 2000
                    ? line
                    : line.substring(0, 200)
                        + " ... "
                        + line.substring(line.length() - 200)
                        + " hash "
                        + line.hashCode())
        .toList();
  }

  @Test
  void storesAclsWithTenThousandEntries() {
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
        port -> {
          try (RawZkSession session = RawZkSession.open(port)) {
            List<String> lines = new ArrayList<>();
            // Send one at a time, because an Apache leader checks a request pipelined behind a
            // setACL against the old ACL.
            for (RawZkRequest op :
                List.of(
                    RawZkRequests.create(1, "/listed", null, last, 0),
                    RawZkRequests.getAcl("/listed"),
                    RawZkRequests.setData("/listed", null, -1),
                    RawZkRequests.create(1, "/listed/child", null, acl, 0),
                    RawZkRequests.getAcl("/listed/child"),
                    RawZkRequests.read(4, "/listed/child", false),
                    RawZkRequests.setAcl("/listed", invalid, -1),
                    RawZkRequests.setAcl("/listed", acl, -1),
                    RawZkRequests.getAcl("/listed"),
                    RawZkRequests.setData("/listed", null, -1),
                    RawZkRequests.setAcl("/listed", last, -1))) {
              lines.addAll(summary(session.exchange(op)));
            }
            return lines;
          }
        });
  }

  @Test
  void handlesVeryDeepAndVeryLongPaths() {
    servers.assertSameResults(
        port -> {
          try (RawZkSession session = RawZkSession.open(port)) {
            List<RawZkRequest> ops = new ArrayList<>();
            StringBuilder path = new StringBuilder();
            for (int i = 0; i < 2_000; i++) {
              ops.add(
                  RawZkRequests.create(
                      1, path.append("/d").toString(), null, RawZkRequests.OPEN, 0));
            }
            List<String> lines = new ArrayList<>(summary(session.exchange(ops)));
            String deepest = path.toString();
            lines.addAll(
                session
                    .exchange(
                        RawZkRequests.addWatch("/d", 1),
                        RawZkRequests.setData(deepest, RawZkRequests.utf8("deep"), 0),
                        RawZkRequests.read(4, deepest, true),
                        RawZkRequests.read(3, deepest + "/d", false),
                        RawZkRequests.getAllChildrenNumber("/d"),
                        RawZkRequests.getAllChildrenNumber("/"),
                        RawZkRequests.delete("/d", -1),
                        RawZkRequests.create(
                            1, "/" + "n".repeat(100_000), null, RawZkRequests.OPEN, 2),
                        RawZkRequests.create(1, "/d".repeat(100_000), null, RawZkRequests.OPEN, 0),
                        RawZkRequests.read(3, "/d".repeat(100_000), false),
                        RawZkRequests.delete(deepest, 1))
                    .lines());
            return lines;
          }
        });
  }

  /** A sequential node's suffix is its parent's cversion, which is an int. */
  @Test
  void sequenceNumbersAndVersionsOverflowLikeApache() {
    try (ZkServerPair overflowing =
        new ZkServerPair("overflow", NearOverflowDataDir::writeLog, "snapshot.trust.empty=true")) {
      overflowing.assertSameResults(
          port -> {
            try (RawZkSession session = RawZkSession.open(port)) {
              List<String> lines = new ArrayList<>();
              for (int i = 0; i < 6; i++) {
                lines.addAll(
                    session
                        .exchange(
                            RawZkRequests.create(15, "/counted/n-", null, RawZkRequests.OPEN, 2))
                        .lines());
                lines.addAll(session.exchange(RawZkRequests.read(12, "/counted", false)).lines());
              }
              lines.addAll(
                  session
                      .exchange(RawZkRequests.setData("/versions", null, Integer.MAX_VALUE))
                      .lines());
              lines.addAll(session.exchange(RawZkRequests.setData("/versions", null, -1)).lines());
              lines.addAll(
                  session
                      .exchange(RawZkRequests.setData("/versions", null, Integer.MIN_VALUE))
                      .lines());
              lines.addAll(
                  session
                      .exchange(RawZkRequests.setAcl("/versions", RawZkRequests.OPEN, -1))
                      .lines());
              return lines;
            }
          });
    }
  }
}
