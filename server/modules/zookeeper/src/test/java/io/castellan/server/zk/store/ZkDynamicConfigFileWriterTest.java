package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooEnsemble;
import io.castellan.server.storage.StorageException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ZkDynamicConfigFileWriterTest {
  private static final Membership FIRST =
      Membership.parse("server.1=a:1:2;2181\nserver.2=b:1:2;2181\nversion=100000000");
  private static final Membership SECOND =
      Membership.parse("server.1=a:1:2;2181\nserver.3=c:1:2;2181\nversion=100000007");

  @TempDir Path directory;
  private Path cfg;
  private ZkDynamicConfigFileWriter files;

  @BeforeEach
  void writeStaticConfig() throws Exception {
    Files.writeString(directory.resolve("myid"), "1");
    cfg = directory.resolve("zoo.cfg");
    Files.writeString(
        cfg,
        """
        # Zürich \\
        dataDir=%s
        clientPort=2181
        clientPortListenBacklog=7
        initLimit=10
        syncLimit : \\
          5
        server.1=a:1:2
        server.2 = b:\\
          1:2
        peerType=participant
        """
            .formatted(directory),
        StandardCharsets.ISO_8859_1);
    files = new ZkDynamicConfigFileWriter(cfg, directory);
  }

  private ZooEnsemble read() {
    ZooEnsemble ensemble = ZooCfg.load(cfg, Map.of()).ensemble();
    assertNotNull(ensemble);
    return ensemble;
  }

  @Test
  void movesServerLinesToDynamicFileAndPreservesRestOfZooCfg() throws Exception {
    files.activate(FIRST, true, true);

    assertEquals(FIRST, read().membership());
    assertNull(read().proposed());
    assertEquals(
        """
        # Zürich \\
        dataDir=%s
        clientPortListenBacklog=7
        initLimit=10
        syncLimit : \\
          5
        dynamicConfigFile=%s
        """
            .formatted(directory, directory.resolve("zoo.cfg.dynamic.100000000")),
        Files.readString(cfg, StandardCharsets.ISO_8859_1));
    assertEquals(
        "server.1=a:1:2:participant;0.0.0.0:2181\nserver.2=b:1:2:participant;0.0.0.0:2181",
        Files.readString(directory.resolve("zoo.cfg.dynamic.100000000")));
  }

  @Test
  void proposedEnsembleConfigIsStoredSeparatelyUntilActivated() {
    files.activate(FIRST, true, true);
    files.writeProposed(SECOND);

    assertEquals(FIRST, read().membership());
    assertEquals(SECOND, read().proposed());

    files.activate(SECOND, true, true);
    assertEquals(SECOND, read().membership());
    assertNull(read().proposed());
    assertFalse(Files.exists(directory.resolve("zoo.cfg.dynamic.next")));
  }

  /** Makes writes to a file fail by putting a directory in place of its temporary file. */
  private void blockWritesTo(String name) throws Exception {
    Files.createDirectories(directory.resolve(name + ".tmp"));
  }

  @Test
  void storesProposedConfigInDataDirWhenDynamicNextFileIsUnwritable() throws Exception {
    files.activate(FIRST, true, true);
    blockWritesTo("zoo.cfg.dynamic.next");
    files.writeProposed(SECOND);

    assertEquals(FIRST, read().membership());
    assertEquals(SECOND, read().proposed());

    files.activate(SECOND, true, true);
    assertEquals(SECOND, read().membership());
    assertNull(read().proposed());
    assertFalse(Files.exists(directory.resolve("ensemble.next")));
  }

  @Test
  void storesActiveConfigInDataDirWhenConfigDirectoryIsUnwritable() throws Exception {
    blockWritesTo("zoo.cfg");
    blockWritesTo("zoo.cfg.dynamic.next");
    files.activate(read().membership().at(FIRST.version()), true, false);
    assertFalse(
        Files.exists(directory.resolve("ensemble.next")),
        "unchanged membership needs no fallback file");

    files.writeProposed(SECOND);
    files.activate(SECOND, true, false);
    assertEquals(0, read().membership().version());
    assertEquals(SECOND, read().proposed());
  }

  @Test
  void editingZooCfgInvalidatesFallbackDynamicConfigInDataDir() throws Exception {
    blockWritesTo("zoo.cfg");
    blockWritesTo("zoo.cfg.dynamic.next");
    files.writeProposed(SECOND);
    assertEquals(SECOND, read().proposed());

    String text = Files.readString(cfg, StandardCharsets.ISO_8859_1);
    Files.writeString(cfg, text.replace("server.1=a:1:2", "server.1=elsewhere:1:2"));
    assertNull(read().proposed());
  }

  @Test
  void writingProposedEnsembleConfigFailsIfNoDirectoryIsWritable() throws Exception {
    blockWritesTo("zoo.cfg.dynamic.next");
    blockWritesTo("ensemble.next");

    assertThrows(StorageException.class, () -> files.writeProposed(SECOND));
  }

  @Test
  void backsUpOriginalZooCfg() throws Exception {
    String before = Files.readString(cfg, StandardCharsets.ISO_8859_1);
    files.backUp();
    files.activate(FIRST, true, false);

    assertEquals(
        before, Files.readString(directory.resolve("zoo.cfg.bak"), StandardCharsets.ISO_8859_1));
  }
}
