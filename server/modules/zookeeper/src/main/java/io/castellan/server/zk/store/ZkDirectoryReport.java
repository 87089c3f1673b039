package io.castellan.server.zk.store;

import io.castellan.server.storage.DirectoryLock;
import io.castellan.server.storage.DirectoryReport;
import io.castellan.server.storage.DirectoryReport.Loss;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StateFile;
import io.castellan.server.storage.StorageException;
import io.castellan.server.zk.zab.Zxid;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Explains ZooKeeper's directories for {@code castellan inspect} and {@code accept-loss}. */
public final class ZkDirectoryReport {
  private static final String KIND = "ZooKeeper's data directory";

  private ZkDirectoryReport() {}

  /**
   * Reads the names of the files, the state and the logs since the newest snapshot. Throws if they
   * are damaged or have a gap.
   */
  public static DirectoryReport of(Path dataDir, Path dataLogDir) {
    ZkDataDirLayout layout =
        ZkDataDirLayout.of(
            dataDir.toAbsolutePath().normalize(), dataLogDir.toAbsolutePath().normalize());
    layout.checkPlacement();
    long snapshot = Files.exists(layout.snapshotDirectory()) ? layout.newestSnapshotZxid() : -1;
    long logEnd =
        Files.exists(layout.logDirectory())
            ? ZkDataRecovery.logEnd(layout, ZkDataDirectories.MAX_RECORD_BYTES)
            : 0;
    List<String> facts = new ArrayList<>();
    facts.add(
        snapshot < 0
            ? "There is no snapshot."
            : "The newest snapshot is at zxid " + Zxid.hex(snapshot) + ".");
    facts.add(
        "The transaction log in "
            + layout.logDirectory()
            + (logEnd == 0 ? " is empty." : " ends at zxid " + Zxid.hex(logEnd) + "."));
    if (snapshot < 0) {
      return new DirectoryReport(
          dataDir, KIND, facts, logEnd == 0 ? List.of() : List.of(missingSnapshot(layout)));
    }
    if (logEnd > snapshot) {
      new TxnLogReplayer(layout, txn -> {}, ZkDataDirectories.MAX_RECORD_BYTES, snapshot, () -> 0)
          .replay(layout.logs(), false)
          .ifPresent(ZkDataRecovery::refuse);
    }
    new ZabEpochFiles(layout, () -> {})
        .currentEpoch()
        .ifPresent(epoch -> facts.add("The server last joined a leader in epoch " + epoch + "."));
    long gap = StoredZxid.GAP.get(StateFile.read(layout.logDirectory()));
    if (gap > 0) {
      facts.add("Some transactions up to zxid " + Zxid.hex(gap) + " are only in snapshots.");
    }
    layout
        .discarded()
        .forEach(copy -> facts.add("A replaced tree is saved as " + copy.path() + "."));

    TxnLogWitness witness = new TxnLogWitness(layout);
    TxnLogWitness.LostLog lost = witness.check(logEnd);
    if (lost == null || witness.isLossAccepted()) {
      return new DirectoryReport(dataDir, KIND, facts, List.of());
    }
    String problem =
        "The log had reached zxid %s. %s A member of an ensemble recovers by itself once the others have a leader."
            .formatted(
                Zxid.hex(lost.loggedZxid()),
                layout.isSplit()
                    ? "Mount or restore its volume."
                    : "It was in a separate dataLogDir, so check that setting.");
    String consequence =
        "The transactions after zxid %s, unless the server that is elected has them. If several members wait, begin with the one whose zxid is highest."
            .formatted(Zxid.hex(lost.keptZxid()));
    return new DirectoryReport(
        dataDir, KIND, facts, List.of(new Loss(problem, consequence, witness::acceptLoss)));
  }

  private static Loss missingSnapshot(ZkDataDirLayout layout) {
    String suffix = layout.unusedSuffix();
    return new Loss(
        "The log needs a snapshot, unless snapshot.trust.empty is set. Mount or restore dataDir.",
        "All znodes, unless other servers have a leader. Each version-2 is kept as version-2"
            + suffix
            + ".",
        () -> {
          if (Files.notExists(layout.snapshotDirectory())) {
            throw StorageException.invalidState(
                layout.roots().get(0),
                "no server has tried to start on this dataDir, so the log may belong to another. Check the path, or start the server first");
          }
          layout.roots().forEach(root -> moveAway(root, suffix));
        });
  }

  private static void moveAway(Path root, String suffix) {
    Path files = ZkDataDirLayout.version2(root);
    if (Files.exists(files)) {
      DirectoryLock lock = DirectoryLock.acquire(root, ZkDataDirectories.LOCK);
      try (lock) {
        DurableFileOps.rename(files, root.resolve(files.getFileName() + suffix));
      }
    }
  }
}
