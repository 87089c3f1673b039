package io.castellan.server.tool.inspect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.zk.TestEnsemble;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Names the directories of a healthy server that has stopped. */
class InspectZooKeeperTest {
  private final Path root;
  private final Path data;
  private final Path log;
  private final List<String> output = new ArrayList<>();

  InspectZooKeeperTest(@TempDir Path root) {
    this.root = root;
    data = root.resolve("server1");
    log = root.resolve("log");
  }

  @BeforeEach
  void runServer() throws Exception {
    try (TestEnsemble server = new TestEnsemble(root, 1, 0).with("dataLogDir", log.toString())) {
      server.startAll();
      server.client(1).close();
    }
  }

  @Test
  void oneDirectoryOfTwoIsNoLoss() {
    for (Path alone : List.of(data, log)) {
      assertThrows(ConfigException.class, () -> run("inspect", alone));
      assertThrows(ConfigException.class, () -> run("accept-loss", alone, "--execute"));
    }
    assertEquals(0, run("inspect", data, log));
    assertEquals(3, run("inspect", data, data), "dataLogDir was removed from zoo.cfg");
  }

  @Test
  void swappedDirectoriesAreRefused() {
    assertEquals(1, run("inspect", log, data));
  }

  @Test
  void emptyDataDirIsRecognizedByItsLog() throws Exception {
    Path empty = Files.createDirectory(root.resolve("empty"));
    assertEquals(3, run("inspect", empty, log));
    assertTrue(output.contains(empty + ": ZooKeeper's data directory"), output.toString());
  }

  @Test
  void wrongDataDirLeavesTheLogInPlace() throws Exception {
    assertEquals(
        1, run("accept-loss", Files.createDirectory(root.resolve("empty")), log, "--execute"));
    assertEquals(0, run("inspect", data, log));
  }

  @Test
  void parentIsRefusedWithTheDirectoriesBelowIt() {
    String error = assertThrows(ConfigException.class, () -> run("inspect", root)).toString();
    assertTrue(error.contains(List.of(log, data).toString()), error);
  }

  private int run(Object... arguments) {
    return InspectCommand.run(
        Stream.of(arguments).map(Object::toString).toList(), Map.of(), Map.of(), output::add);
  }
}
