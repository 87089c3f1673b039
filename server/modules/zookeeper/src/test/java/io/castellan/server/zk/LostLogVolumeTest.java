package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.server.logging.LoggerCapture;
import io.castellan.server.zk.store.ZkDirectoryReport;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
