package io.castellan.server.kraft;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.auth.ScramCredential;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StorageToolTest {
  @TempDir Path directory;
  private Path config;
  private Path first;
  private Path second;

  private record Result(int exitCode, String out, String err) {}

  @BeforeEach
  void writeConfig() throws IOException {
    first = directory.resolve("a");
    second = directory.resolve("b");
    config =
        Files.writeString(
            directory.resolve("server.properties"),
            """
            process.roles=broker,controller
            node.id=1
            controller.quorum.bootstrap.servers=localhost:9093
            listeners=PLAINTEXT://:9092,CONTROLLER://:9093
            controller.listener.names=CONTROLLER
            log.dirs=%s,%s
            """
                .formatted(first, second));
  }

  @Test
  void randomUuidPrintsAnIdThatApacheKafkaParses() {
    String id = run(List.of("random-uuid")).out();
    assertEquals(id, Uuid.fromString(id.trim()) + "\n");
  }

  @Test
  void formatAndInfoPrintWhatApacheKafkaPrints() {
    assertEquals(
        new Result(
            1,
            "Found problems:\n  %s does not exist\n  %s does not exist\n\n"
                .formatted(first, second),
            ""),
        withConfig("info"));
    assertEquals(
        new Result(
            0,
            """
            Formatting dynamic metadata voter directory %s with metadata.version 4.4-IV2.
            Formatting data directory %s with metadata.version 4.4-IV2.
            """
                .formatted(first, second),
            ""),
        withConfig("format --cluster-id=abc --standalone"));
    Result info = withConfig("info");
    assertEquals(0, info.exitCode());
    assertTrue(info.out().contains("Found metadata: {cluster.id=abc, node.id=1, "), info.out());

    assertEquals(
        new Result(
            1,
            "",
            "Log directory %s is already formatted. Use --ignore-formatted to ignore this directory and format the others.\n"
                .formatted(first)),
        withConfig("format -t abc -s"));
    assertEquals(
        new Result(0, "All of the log directories are already formatted.\n", ""),
        withConfig("format -t abc -s -g"));
    assertTrue(withConfig("format -t xyz -s -g").err().contains("Expected xyz, but read abc"));
  }

  @Test
  void initialControllersAreStoredWithoutTheirDirectoryIds() throws IOException {
    withConfig("format -t abc -I 1@a:9093:JEXY6aqzQY-32P5TStzaFg,0@b:9093:MvDxzVmcRsaTz33bUuRU6A");
    assertTrue(
        Files.readAllLines(first.resolve("meta.properties"))
            .contains("quorum.voters=0@b:9093,1@a:9093"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          format -s                                                       | --cluster-id/-t is required
          format -s -t                                                    | expected one argument
          format -t abc                                                   | you must specify one of
          format -t abc -N                                                | cannot join a running quorum
          format -t abc -s -N                                             | use only one of
          format -t abc -I 2@a:9093                                       | does not contain this controller's node.id
          format -t abc -s -r 9.9                                         | Unknown metadata.version '9.9'
          format -t abc -s -S PLAIN=[name=a,password=secret]              | the format is
          format -t abc -s -S SCRAM-SHA-256=[password=secret]             | name is missing
          format -t abc -s -S SCRAM-SHA-256=[name=a,password=x,secret]    | the fields are
          format -t abc -s SCRAM-SHA-256=[name=a,password=secret]         | unrecognized arguments
          erase                                                           | invalid choice
          """)
  void invalidArgumentsWriteNothingAndShowNoPassword(String arguments, String message) {
    Result result = withConfig(arguments);

    assertEquals(1, result.exitCode());
    assertTrue(result.err().contains(message), result.err());
    assertFalse(result.err().contains("secret"), result.err());
    assertTrue(Files.notExists(first));
  }

  @Test
  void scramCredentialEqualsTheOneThatApacheKafkaDerives() throws Exception {
    ScramFormatter apache = new ScramFormatter(ScramMechanism.SCRAM_SHA_512);
    byte[] salt = {0x37, 0x71};
    String expected =
        ScramCredentialUtils.credentialToString(
            apache.generateCredential(salt, apache.saltedPassword("a,b", salt, 8192), 8192));

    String actual =
        requireNonNull(
                ScramOptionParser.parse(
                        List.of(
                            "SCRAM-SHA-512=[name=alice,iterations=8192,salt=\"N3E=\",password=\"a,b\"]"))
                    .get("alice"))
            .get("SCRAM-SHA-512");

    assertEquals(ScramCredential.parse(expected).text(), actual);
  }

  private Result withConfig(String arguments) {
    List<String> all = new ArrayList<>(List.of(arguments.split(" ", -1)));
    all.addAll(List.of("-c", config.toString()));
    return run(all);
  }

  private static Result run(List<String> arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int exitCode =
        StorageTool.run(
            arguments,
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8));
    return new Result(
        exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }
}
