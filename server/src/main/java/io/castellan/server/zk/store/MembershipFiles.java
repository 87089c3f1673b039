package io.castellan.server.zk.store;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.DynamicFile;
import io.castellan.server.config.Membership;
import io.castellan.server.config.SpareProposal;
import io.castellan.server.storage.Checkpoint;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the ensemble config as Apache ZooKeeper 3.5 and later do: one dynamic config file per
 * version beside zoo.cfg, and a reference in zoo.cfg to the active one. Owned by the txnlog lane.
 *
 * <p>A read-only config directory, as is common in containers, does not stop the server or lose the
 * change. The config is then stored in {@code dataDir}, which also holds the log of the reconfig
 * ({@link SpareProposal}). Apache ZooKeeper only logs the failure, and counts votes by the old
 * config after a restart.
 */
public final class MembershipFiles {
  private static final Logger log = LoggerFactory.getLogger(MembershipFiles.class);

  private final Path zooCfg;
  private final Path spare;

  public MembershipFiles(Path zooCfg, Path dataDir) {
    this.zooCfg = zooCfg;
    this.spare = SpareProposal.of(dataDir);
  }

  /** Copies the operator's zoo.cfg to zoo.cfg.bak before it is first rewritten. */
  public void backUp() {
    Path copy = zooCfg.resolveSibling(zooCfg.getFileName() + ".bak");
    try {
      Files.copy(zooCfg, copy, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      log.warn("Cannot back up the ZooKeeper config to {}: {}", copy, e.toString());
    }
  }

  /**
   * Writes and fsyncs a proposed config.
   *
   * @throws StorageException if it cannot be stored in either location
   */
  public void keepProposal(Membership next) {
    write(DynamicFile.next(zooCfg), next.fileText(true));
    remember(next);
  }

  /**
   * Writes and fsyncs the active config.
   *
   * @param last whether no later config is proposed
   * @param portInLine whether this server's line includes its client port, which zoo.cfg then must
   *     not repeat
   * @throws StorageException if it cannot be stored in either location
   */
  public void activate(Membership active, boolean last, boolean portInLine) {
    Path file = DynamicFile.of(zooCfg, active.version());
    write(file, active.fileText(false));
    try {
      byte[] text = Files.readAllBytes(zooCfg);
      byte[] edited = DynamicFile.pointTo(file.toAbsolutePath().normalize(), text, portInLine);
      new Checkpoint(zooCfg).write(ByteBuffer.wrap(edited));
    } catch (IOException | StorageException | ConfigException e) {
      log.error(
          "Cannot point the ZooKeeper config at the new dynamic config file file={} error={}",
          zooCfg,
          e.toString());
    }
    if (last && remember(active)) {
      delete(DynamicFile.next(zooCfg));
      delete(spare);
    }
  }

  /**
   * Ensures that a restarted server will know this membership, storing it in {@code dataDir} if
   * necessary.
   *
   * @return whether a restarted server would treat it as the active config
   */
  private boolean remember(Membership known) {
    DynamicFile.Found found;
    try {
      found = DynamicFile.find(zooCfg);
    } catch (ConfigException e) {
      log.error(
          "The ZooKeeper config on disk is invalid and must be fixed before the next restart: {}",
          e.getMessage());
      return false; // the operator's fix will define the membership
    }
    if (!found.has(known)) {
      log.warn(
          "Storing the new ensemble config in dataDir because the config directory does not have it"
              + " file={}",
          spare);
      new Checkpoint(spare).write(SpareProposal.text(found.membership(), known));
    }
    return found.membership().isLike(known);
  }

  private static void delete(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      log.warn("Cannot delete an obsolete proposed ensemble config: {}", e.toString());
    }
  }

  private static void write(Path file, String text) {
    try {
      new Checkpoint(file).write(text);
    } catch (StorageException e) {
      log.error(
          "Cannot write the dynamic config file; check that the config directory is writable: {}",
          e.getMessage());
    }
  }
}
