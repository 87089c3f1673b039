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
 * Where a member of an ensemble keeps its configuration: a file for each version beside zoo.cfg,
 * which is made to name the one in force, as every release since 3.5 does. Owned by the txnlog
 * lane.
 *
 * <p>A directory that cannot be written to, as one that a container is given, is no reason to stop,
 * nor to forget who decides: a change that finds no place there is kept in {@code dataDir}, which
 * has the log of it too ({@link SpareProposal}). Where stock only says so in its log, and after a
 * restart would count votes by the old configuration alone.
 */
public final class MembershipFiles {
  private static final Logger log = LoggerFactory.getLogger(MembershipFiles.class);

  private final Path zooCfg;
  private final Path spare;

  /** The files beside this zoo.cfg. */
  public MembershipFiles(Path zooCfg, Path dataDir) {
    this.zooCfg = zooCfg;
    this.spare = SpareProposal.of(dataDir);
  }

  /** Keeps the zoo.cfg of the operator's own hand, before it is written to. */
  public void backUp() {
    Path copy = zooCfg.resolveSibling(zooCfg.getFileName() + ".bak");
    try {
      Files.copy(zooCfg, copy, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      log.warn("no copy of the configuration, {} cannot be written: {}", copy, e.toString());
    }
  }

  /**
   * Keeps a configuration that is proposed; on return it is on stable storage.
   *
   * @throws StorageException if there is no place for it at all
   */
  public void keepProposal(Membership next) {
    write(DynamicFile.next(zooCfg), next.fileText(true));
    remember(next);
  }

  /**
   * Keeps a configuration that is in force; on return it is on stable storage.
   *
   * @param last whether no later one is proposed
   * @param portInLine whether the server's own line names its port for clients, so that zoo.cfg
   *     must not
   * @throws StorageException if there is no place for it at all
   */
  public void activate(Membership active, boolean last, boolean portInLine) {
    Path file = DynamicFile.of(zooCfg, active.version());
    write(file, active.fileText(false));
    try {
      byte[] text = Files.readAllBytes(zooCfg);
      byte[] edited = DynamicFile.pointTo(file.toAbsolutePath().normalize(), text, portInLine);
      new Checkpoint(zooCfg).write(ByteBuffer.wrap(edited));
    } catch (IOException | StorageException | ConfigException e) {
      log.error("the configuration cannot be kept file={}: {}", zooCfg, e.toString());
    }
    if (last && remember(active)) {
      delete(DynamicFile.next(zooCfg));
      delete(spare);
    }
  }

  /**
   * Sees to it that a server that starts anew knows these servers.
   *
   * @return whether it would take them for those in force
   */
  private boolean remember(Membership known) {
    DynamicFile.Found found;
    try {
      found = DynamicFile.find(zooCfg);
    } catch (ConfigException e) {
      log.error("a server could not start with the configuration as it is now: {}", e.getMessage());
      return false; // whoever mends it says who decides
    }
    if (!found.has(known)) {
      log.warn("a changed ensemble is kept in dataDir file={}", spare);
      new Checkpoint(spare).write(SpareProposal.text(found.membership(), known));
    }
    return found.membership().isLike(known);
  }

  private static void delete(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      log.warn("an old proposal stays beside the configuration: {}", e.toString());
    }
  }

  private static void write(Path file, String text) {
    try {
      new Checkpoint(file).write(text);
    } catch (StorageException e) {
      log.error("the configuration cannot be kept: {}", e.getMessage());
    }
  }
}
