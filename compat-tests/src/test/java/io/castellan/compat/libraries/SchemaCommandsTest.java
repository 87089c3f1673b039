package io.castellan.compat.libraries;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.TestServer;
import io.castellan.server.cli.Terminal;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.FreePorts;
import io.castellan.testing.ThirdParty;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands read what Confluent's Python serializers write, and the other way around. */
@Tag("slow")
class SchemaCommandsTest {
  private final int kafkaPort = FreePorts.free();
  private final String bootstrap = "127.0.0.1:" + kafkaPort;
  private final String registry = "http://127.0.0.1:" + FreePorts.free();

  @Test
  @SuppressWarnings("try")
  void keysAndValuesOfEachTypeAreExchanged(@TempDir Path directory) throws Exception {
    Optional<String> python =
        ExternalProgramRunner.firstThatRuns(
            RegistryClientsTest.PYTHON,
            "python3",
            "-c",
            "from confluent_kafka.schema_registry import header_schema_id_serializer");
    ThirdParty.require(
        python.isPresent(), "Confluent's serializers are not installed; see .ci/install");
    int zooKeeperPort = FreePorts.free();
    try (TestServer zooKeeper =
            CastellanLauncher.zooKeeper(
                Files.createDirectory(directory.resolve("zk")), zooKeeperPort);
        TestServer broker =
            CastellanLauncher.kafka(
                Files.createDirectory(directory.resolve("broker")),
                kafkaPort,
                "127.0.0.1:" + zooKeeperPort,
                "castellan.schema.registry.listener=" + registry)) {
      List<String> program =
          List.of(
              python.orElseThrow(),
              ExternalProgramRunner.script("registry/commands.py"),
              bootstrap,
              registry);
      python(program, "write");
      for (String topic : List.of("avro", "json", "protobuf")) {
        assertEquals(
            "{\"name\":\"some key\"}|{\"name\":\"prefix\"}\n{\"name\":\"some key\"}|{\"name\":\"header\"}\n",
            run("", "consume -e -K | " + topic));
        run(run("", "consume -e --json " + topic), "produce --json " + topic);
        run(
            "{\"name\":\"some key\"}|{\"name\":\"né\"}",
            "produce -K | "
                + topic
                + (topic.equals("protobuf")
                    ? " --key-message shop.Item --value-message shop.Item"
                    : " --key-format schema --value-format schema"));
      }
      python(program, "read");
    }
  }

  private static void python(List<String> program, String step) throws Exception {
    var result =
        ExternalProgramRunner.run(Stream.concat(program.stream(), Stream.of(step)).toList());
    assertEquals(0, result.status(), result::output);
  }

  private String run(String input, String line) throws Exception {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var terminal =
        new Terminal(
            new ByteArrayInputStream(input.getBytes(UTF_8)),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            false,
            false);
    assertEquals(
        0,
        CommandTree.run(
            List.of((line + " --bootstrap-server " + bootstrap).split(" ")), terminal, Map.of()),
        () -> err.toString(UTF_8));
    return out.toString(UTF_8);
  }
}
