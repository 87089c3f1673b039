package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.logging.LoggerCapture;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.store.ZkDataDirLayout;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member with an older dataDir, beside logs that have been purged since. */
@Tag("slow")
@RealTimers
class LogGapTest {
  @TempDir Path directory;

  /** Server 3 has the highest zxid and id, and server 1 has missed its last epoch. */
  @Test
  void memberNeitherLeadsNorElectsAShorterLogAndCopiesTheLeader() throws Exception {
    try (TestEnsemble ensemble = new TestEnsemble(directory, 3, 0).withSeparateLogs();
        LoggerCapture log =
            new LoggerCapture("io.castellan.server.zk.quorum.QuorumPeerLifecycle")) {
      write(ensemble, "/early", 1, 3);
      write(ensemble, "/late", 2, 3);
      makeGap(ensemble, 3);

      ensemble.start(3);
      ensemble.start(1);
      Await.strictly("the advice", () -> log.lines().toString().contains("fault=TXN_LOG_GAP"));
      assertEquals(0, ensemble.leader());

      ensemble.start(2);
      assertEquals(2, ensemble.awaitLeader());
      ensemble.stop(2);
      ensemble.stop(3);
      ensemble.start(3);
      ensemble.awaitLeader();
      assertEquals(List.of("early", "late"), ensemble.znodes(3));
      assertNull(ensemble.failure.get());
    }
  }

  @Test
  void onlyVoterDoesNotStart() throws Exception {
    try (TestEnsemble ensemble =
        new TestEnsemble(directory, 1, 0).withSeparateLogs().with("standaloneEnabled", "false")) {
      write(ensemble, "/early", 1);
      makeGap(ensemble, 1);
      String error = assertThrows(StorageException.class, () -> ensemble.start(1)).toString();
      assertTrue(error.contains("fault=TXN_LOG_GAP"), error);
    }
  }

  private static void write(TestEnsemble ensemble, String path, long... ids) throws Exception {
    try (ensemble) {
      for (long id : ids) {
        ensemble.with("snapCount", "2").start(id);
      }
      ensemble.awaitLeader();
      ensemble.create(ids[0], path);
      for (int session = 0; session < 3; session++) {
        ensemble.znodes(ids[0]);
      }
    }
  }

  private static void makeGap(TestEnsemble ensemble, long id) throws Exception {
    ZkDataDirLayout files = ZkDataDirLayout.of(ensemble.dataDir(id), ensemble.logDir(id));
    while (files.snapshots().size() > 1) {
      Files.delete(files.snapshots().get(1).path());
    }
    while (files.logs().size() > 1) {
      Files.delete(files.logs().get(0).path());
    }
    Files.writeString(files.snapshotDirectory().resolve("currentEpoch"), "0");
  }
}
