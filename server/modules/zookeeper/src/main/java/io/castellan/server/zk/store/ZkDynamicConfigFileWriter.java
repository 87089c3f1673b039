package io.castellan.server.zk.store;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Membership;
import io.castellan.server.config.PendingReconfigFile;
import io.castellan.server.config.ZkDynamicConfigFile;
import io.castellan.server.fault.Fault;
import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists the ensemble config as Apache ZooKeeper 3.5 and later do. Each config version gets a
 * dynamic config file beside zoo.cfg, and zoo.cfg refers to the active one. Owned by the txnlog
 * lane.
 *
 * <p>If the config directory is read-only, as is common in containers, the config is stored in
 * {@code dataDir} instead ({@link PendingReconfigFile}). The server keeps running and the change
 * survives a restart. Apache ZooKeeper only logs the failure, and uses the old config after a
 * restart.
 */
public final class ZkDynamicConfigFileWriter {
  private static final Logger log = LoggerFactory.getLogger(ZkDynamicConfigFileWriter.class);

  private final Path zooCfg;
  private final Path fallbackFile;

  public ZkDynamicConfigFileWriter(Path zooCfg, Path dataDir) {
    this.zooCfg = zooCfg;
    this.fallbackFile = PendingReconfigFile.path(dataDir);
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
   * @throws StorageException if it can be stored neither beside zoo.cfg nor in {@code dataDir}
   */
  public void writeProposed(Membership next) {
    write(ZkDynamicConfigFile.nextPath(zooCfg), next.fileText(true));
    ensureRecoverable(next);
  }

  /**
   * Writes and fsyncs the active config.
   *
   * @param noneProposed whether no later config is proposed
   * @param clientPortInServerLine whether this server's {@code server.N} line includes its client
   *     port, which zoo.cfg then must not repeat
   * @throws StorageException if the config can be stored neither beside zoo.cfg nor in {@code
   *     dataDir}
   */
  public void activate(Membership active, boolean noneProposed, boolean clientPortInServerLine) {
    Path file = ZkDynamicConfigFile.pathForVersion(zooCfg, active.version());
    write(file, active.fileText(false));
    try {
      byte[] text = Files.readAllBytes(zooCfg);
      byte[] edited =
          ZkDynamicConfigFile.pointTo(
              file.toAbsolutePath().normalize(), text, clientPortInServerLine);
      new CheckpointFile(zooCfg).write(ByteBuffer.wrap(edited));
    } catch (IOException | StorageException | ConfigException e) {
      log.error(
          "Failed to update dynamicConfigFile in the ZooKeeper config after a reconfig; check that"
              + " the file is writable file={} error={}",
          zooCfg,
          e.toString());
    }
    if (noneProposed && ensureRecoverable(active)) {
      delete(ZkDynamicConfigFile.nextPath(zooCfg));
      delete(fallbackFile);
    }
  }

  /**
   * Ensures that the given ensemble config survives a restart. If the config files lack it, this
   * method stores it in {@code dataDir}.
   *
   * @return whether a restarted server would load it as the active config
   */
  private boolean ensureRecoverable(Membership membership) {
    ZkDynamicConfigFile.Contents found;
    try {
      found = ZkDynamicConfigFile.load(zooCfg);
    } catch (ConfigException e) {
      log.error(
          "The ZooKeeper config on disk is invalid and must be fixed before the next restart: {}",
          e.getMessage());
      // The config file on disk is invalid, so do not save the new ensemble config in dataDir. The
      // operator must fix that file before a restart, and the fixed file then determines the
      // membership.
      return false;
    }
    if (!found.contains(membership)) {
      log.warn(Fault.ENSEMBLE_CONFIG_UNWRITABLE.text() + " file={}", fallbackFile);
      new CheckpointFile(fallbackFile)
          .write(PendingReconfigFile.text(found.membership(), membership));
    }
    return found.membership().isLike(membership);
  }

  private static void delete(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      log.warn(
          "Failed to delete an obsolete ensemble config file after a reconfig: {}", e.toString());
    }
  }

  private static void write(Path file, String text) {
    try {
      new CheckpointFile(file).write(text);
    } catch (StorageException e) {
      log.error(
          "Cannot write the dynamic config file; check that the config directory is writable: {}",
          e.getMessage());
    }
  }
}
