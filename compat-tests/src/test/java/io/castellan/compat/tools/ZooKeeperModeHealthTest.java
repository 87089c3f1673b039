package io.castellan.compat.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.SingleBroker;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.server.cli.Terminal;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.FullMatrix;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code castellan health} on Apache's broker and ZooKeeper server. */
@FullMatrix
@ZooKeeperOnly
class ZooKeeperModeHealthTest {
  @Test
  void findsTheEnsembleThroughTheBroker(@TempDir Path directory) throws Exception {
    try (var cluster = SingleBroker.apache(directory, List.of("broker.id=5"))) {
      String brokers = "--bootstrap-server=" + cluster.bootstrap();
      expect(
          0,
          "\"role\":\"STANDALONE\"",
          "health",
          brokers,
          "--wait=60",
          "--json",
          "--ignore=log_dir_filling");
      expect(3, "no redundancy: the quorum", "health", brokers, "--can-stop=5");
      expect(0, "can stop", "health", brokers, "--can-stop=broker:5");
    }
  }

  private static void expect(int exitCode, String text, String... arguments) throws Exception {
    var bytes = new ByteArrayOutputStream();
    var out = new PrintStream(bytes, true, UTF_8);
    int actual =
        CommandTree.run(
            List.of(arguments),
            new Terminal(InputStream.nullInputStream(), out, out, false, false),
            Map.of());
    assertEquals(exitCode, actual, bytes.toString(UTF_8));
    assertTrue(bytes.toString(UTF_8).contains(text), bytes.toString(UTF_8));
  }
}
