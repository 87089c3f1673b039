package io.castellan.server.zk.store;

import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StateFile;
import io.castellan.server.storage.StorageException;
import io.castellan.server.storage.TextChecksum;
import io.castellan.server.zk.zab.Zxid;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The zxids in the {@link StateFile} of a {@code version-2} directory. It lies beside the files
 * that it describes, so that it goes wherever they go.
 */
enum StoredZxid {
  /** In dataDir: a separate log has reached this zxid. At worst, it has had some transaction. */
  LOGGED("log.reached", "castellan.logged-zxid", 1),

  /** In dataLogDir: the logs are complete only after this zxid. At worst, a gap is anywhere. */
  GAP("log.gap", "castellan.log-gap", Long.MAX_VALUE);

  private static final Logger log = LoggerFactory.getLogger(StoredZxid.class);

  private final String key;

  /** The file that releases up to 0.4 write instead. After a rollback, it is the newer one. */
  private final String oldName;

  private final long ifDamaged;

  StoredZxid(String key, String oldName, long ifDamaged) {
    this.key = key;
    this.oldName = oldName;
    this.ifDamaged = ifDamaged;
  }

  boolean hasOldFile(StateFile state) {
    return Files.exists(state.path().resolveSibling(oldName));
  }

  /** Returns the zxid, or 0 if none is recorded. */
  long get(StateFile state) {
    Path old = state.path().resolveSibling(oldName);
    String text = new CheckpointFile(old).read();
    if (text == null) {
      return state.wasDamaged() ? assumeWorst(state.path()) : state.getLong(key, 0);
    }
    try {
      return Long.parseLong(TextChecksum.verify(text, old).trim());
    } catch (NumberFormatException | StorageException e) {
      return assumeWorst(old);
    }
  }

  private long assumeWorst(Path file) {
    log.warn("A state file is damaged, so the worst is assumed file={} key={}", file, key);
    return ifDamaged;
  }

  /** Saves the state with this zxid, or without one if it is 0. */
  void save(StateFile state, long zxid) {
    state.set(key, zxid == 0 ? null : Zxid.hex(zxid));
    state.save();
    if (hasOldFile(state)) {
      DurableFileOps.delete(state.path().resolveSibling(oldName));
    }
  }
}
