package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.server.logging.LoggerCapture;
import io.castellan.server.storage.StateFile;
import io.castellan.server.zk.store.ZkDataDirLayout;
import io.castellan.server.zk.store.ZkDirectoryReport;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members of an ensemble that start with their dataDir, but without their dataLogDir. */
@Tag("slow")
@RealTimers
class LostLogVolumeTest {
  @TempDir Path directory;

  /** Servers 1 and 2 are a quorum, and neither has the write that 2 and 3 have committed. */
  @Test
  void waitsForTheServerThatHasTheCommittedWrite() throws Exception {
    try (TestEnsemble ensemble = withWriteOnlyOnServer3();
        LoggerCapture log =
            new LoggerCapture(Class.forName("io.castellan.server.zk.quorum.QuorumPeerLifecycle"))) {
      ensemble.start(1);
      ensemble.start(2);
      Await.strictly(
          "the advice", () -> log.lines().toString().contains("fault=WAITING_FOR_HISTORY"));
      assertEquals(0, ensemble.leader());

      ensemble.start(3);
      assertEquals(3, ensemble.awaitLeader());
      assertEquals(List.of("early", "late"), ensemble.znodes(2));

      ensemble.stop(3);
      ensemble.stop(2);
      ensemble.start(2);
      ensemble.awaitLeader();
      assertEquals(List.of("early", "late"), ensemble.znodes(1));
      assertNull(ensemble.failure.get());
    }
  }

  @Test
  void runningMemberVotesForTheBestRemainingLogOnceTheLossIsAccepted() throws Exception {
    try (TestEnsemble ensemble = withWriteOnlyOnServer3()) {
      ensemble.start(1);
      ensemble.start(2);
      ZkDirectoryReport.of(ensemble.dataDir(2), ensemble.logDir(2)).losses().get(0).accept().run();
      assertEquals(1, ensemble.awaitLeader());
      assertEquals(List.of("early"), ensemble.znodes(2));
    }
  }

  @Test
  void cleanlyStoppedMemberVotesForAServerThatHasAllItLost() throws Exception {
    try (TestEnsemble ensemble = withWriteOnlyOnServer3()) {
      ensemble.start(2);
      ensemble.start(3);
      assertEquals(3, ensemble.awaitLeader());
      assertEquals(List.of("early", "late"), ensemble.znodes(2));
    }
  }

  @Test
  void electionWithoutWritesLeavesTheEndOfTheLogKnown() throws Exception {
    try (TestEnsemble ensemble = new TestEnsemble(directory, 3, 0).withSeparateLogs()) {
      writeWithServer2(ensemble, 3, "/early");
      ensemble.start(2);
      ensemble.start(3);
      ensemble.awaitLeader();
      ensemble.stop(2);
      ensemble.stop(3);
      Files.move(ensemble.logDir(2), directory.resolve("unmounted"));
      ensemble.start(2);
      ensemble.start(3);
      assertEquals(3, ensemble.awaitLeader());
    }
  }

  /** A copy of a running server's dataDir is what a kill leaves. */
  @ParameterizedTest
  @ValueSource(strings = {"runs on", "steps down and restarts", "restarts while it leads"})
  void killedFollowersElectTheLeaderThatOutlivedThem(String leadersFate) throws Exception {
    try (TestEnsemble ensemble = new TestEnsemble(directory, 3, 0).withSeparateLogs()) {
      if (leadersFate.equals("restarts while it leads")) {
        ensemble.with("tickTime", "1000000");
      }
      ensemble.startAll();
      long leader = ensemble.awaitLeader();
      List<Long> followers = Stream.of(1L, 2L, 3L).filter(id -> id != leader).toList();
      Map<Long, byte[]> states = new HashMap<>();
      for (long id : followers) {
        ensemble.create(id, "/through" + id);
        Path files = ensemble.dataDir(id).resolve("version-2");
        Await.until(
            "an open log",
            () -> {
              StateFile read = StateFile.read(files);
              return read.has("log.reached") && !read.has("log.closed");
            });
        states.put(id, Files.readAllBytes(files.resolve(StateFile.NAME)));
      }
      for (long id : followers) {
        ensemble.stop(id);
        Files.write(ensemble.dataDir(id).resolve("version-2/" + StateFile.NAME), states.get(id));
        Files.move(ensemble.logDir(id), directory.resolve("unmounted" + id));
      }
      if (leadersFate.startsWith("steps down")) {
        Path files = ensemble.dataDir(leader).resolve("version-2");
        Await.strictly("the leader steps down", () -> StateFile.read(files).has("epoch.end"));
      }
      if (leadersFate.contains("restarts")) {
        ensemble.stop(leader);
        ensemble.start(leader);
      }

      for (long id : followers) {
        ensemble.start(id);
      }

      assertEquals(leader, ensemble.awaitLeader());
      for (long id : followers) {
        assertEquals(
            followers.stream().map(each -> "through" + each).toList(), ensemble.znodes(id));
      }
    }
  }

  /** Server 1 has the only recent snapshot, and would lose a tie. */
  @Test
  void adviceKeepsTheNewestSnapshotWhenAllLogsAreLost() throws Exception {
    try (TestEnsemble ensemble = new TestEnsemble(directory, 3, 0).withSeparateLogs();
        LoggerCapture log =
            new LoggerCapture("io.castellan.server.zk.quorum.QuorumPeerLifecycle")) {
      writeWithServer2(ensemble, 3, "/early");
      ensemble.start(2);
      ensemble.start(3);
      ensemble.awaitLeader();
      ensemble.with("snapCount", "2").start(1);
      ensemble.awaitLeader();
      ZkDataDirLayout first = ZkDataDirLayout.of(ensemble.dataDir(1), ensemble.logDir(1));
      Await.strictly(
          "a snapshot", () -> !ensemble.znodes(1).isEmpty() && first.snapshots().size() > 1);
      ensemble.stop(1);
      ensemble.with("snapCount", "100000").start(1);
      ensemble.awaitLeader();
      ensemble.create(1, "/late");
      for (long id = 1; id <= 3; id++) {
        ensemble.stop(id);
        Files.move(ensemble.logDir(id), directory.resolve("unmounted" + id));
      }

      ensemble.startAll();
      Pattern advice = Pattern.compile("log(\\d)\", but first .*? zxid (\\w+)");
      Map<Long, Long> zxids = new HashMap<>();
      Await.strictly(
          "each member's advice",
          () -> {
            advice
                .matcher(log.lines().toString())
                .results()
                .forEach(
                    line -> zxids.put(Long.valueOf(line.group(1)), Long.decode(line.group(2))));
            return zxids.size() == 3;
          });
      while (zxids.size() > 1) {
        long id = Collections.max(zxids.entrySet(), Map.Entry.comparingByValue()).getKey();
        zxids.remove(id);
        ZkDirectoryReport.of(ensemble.dataDir(id), ensemble.logDir(id))
            .losses()
            .get(0)
            .accept()
            .run();
      }
      assertEquals(1, ensemble.awaitLeader());
      assertEquals(List.of("early"), ensemble.znodes(3));
    }
  }

  /** Returns a stopped ensemble whose server 1 has missed an epoch, and whose 2 has no log. */
  private TestEnsemble withWriteOnlyOnServer3() throws Exception {
    TestEnsemble ensemble = new TestEnsemble(directory, 3, 0).withSeparateLogs();
    writeWithServer2(ensemble, 1, "/early");
    writeWithServer2(ensemble, 3, "/late");
    Files.move(ensemble.logDir(2), directory.resolve("unmounted"));
    return ensemble;
  }

  private static void writeWithServer2(TestEnsemble ensemble, long other, String path)
      throws Exception {
    try (ensemble) {
      ensemble.start(2);
      ensemble.start(other);
      ensemble.awaitLeader();
      ensemble.create(2, path);
    }
  }
}
