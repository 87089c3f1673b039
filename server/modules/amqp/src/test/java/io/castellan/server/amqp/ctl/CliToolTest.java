package io.castellan.server.amqp.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the tools do without a node. */
class CliToolTest {
  @TempDir Path directory;

  private record Result(int exitCode, String out, String err) {}

  @Test
  void takesOptionsAnywhereUntilTwoDashes() {
    assertEquals(
        new CliArguments(
            "set_policy",
            List.of("a", "-1", "-p"),
            Map.of("node", "n", "quiet", "", "priority", "-2", "apply-to", "queues")),
        CliArguments.parse(words("-n n set_policy a -q --priority -2 -1 --apply_to=queues -- -p")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          rabbitmqctl          | add_user                       | 64 | not enough arguments.
          rabbitmqctl          | add_user a secret c            | 64 | too many arguments.
          rabbitmqctl          | list_users --password=secret   | 64 | --password
          rabbitmqctl          | list_users -p                  | 64 | -p requires a value
          rabbitmqctl          | list_users -t soon             | 64 | --timeout must be an integer
          rabbitmqctl          | list_users --formatter erlang  | 64 | formatter is not supported
          rabbitmqctl          | list_user                      | 64 | Did you mean 'list_users'?
          rabbitmqctl          | check_running                  | 64 | It is a command of rabbitmq-diagnostics
          rabbitmqctl          | rotate_logs                    | 64 | 'rotate_logs' is not supported
          rabbitmq-queues      | drain                          | 64 | Command 'drain' not found
          rabbitmq-diagnostics | add_user a secret              | 64 | Command 'add_user' not found
          rabbitmqctl          | -q                             | 64 | set_topic_permissions
          rabbitmqctl          | eval init:stop().              | 65 | Castellan does not run Erlang
          rabbitmqctl          | hash_password                  | 65 | Password is not provided
          rabbitmq-plugins     | enable --offline rabbitmq_top  | 0  | Warning: The plug-in rabbitmq_top is not supported
          rabbitmq-plugins     | set --offline rabbitmq_shovle  | 70 | did you mean rabbitmq_shovel?
          rabbitmq-plugins     | enable rabbitmq_trust_store    | 70 | which certificates are trusted
          rabbitmq-plugins     | list --online --offline        | 64 | Invalid options
          rabbitmq-diagnostics | ping -n @                      | 69 | there is no cookie file
          """)
  void namesWhatIsWrong(String program, String line, int exitCode, String text) {
    Result result = run(program, line, "");

    assertEquals(exitCode, result.exitCode(), result.err());
    assertTrue(result.err().contains(text), result.err());
    assertFalse(result.err().contains("secret"), result.err());
  }

  @Test
  void helpForACommandNeedsNoNode() {
    Result result = run("rabbitmqctl", "-n nobody set_topic_permissions --help", "");

    assertEquals(0, result.exitCode());
    assertTrue(result.out().contains("set_topic_permissions <username> <exchange>"), result.out());
    assertEquals(result, run("rabbitmqctl", "help set_topic_permissions", ""));
  }

  @Test
  void hashesAPasswordFromStandardInput() throws Exception {
    byte[] hash =
        Base64.getDecoder().decode(run("rabbitmqctl", "-s hash_password", "pass\n").out().strip());

    MessageDigest digest = MessageDigest.getInstance("SHA-256");
    digest.update(hash, 0, 4);
    assertEquals(
        ByteBuffer.wrap(digest.digest("pass".getBytes(UTF_8))),
        ByteBuffer.wrap(hash, 4, hash.length - 4));
  }

  @Test
  void editsThePluginsFileOffline() throws IOException {
    Path file = directory.resolve("etc/rabbitmq/enabled_plugins");

    assertEquals(
        new Result(
            0,
            """
            The following plugins have been configured:
              rabbitmq_management
              rabbitmq_management_agent
              rabbitmq_web_dispatch
            Applying plugin configuration to rabbit@localhost...
            The following plugins have been enabled:
              rabbitmq_management
              rabbitmq_management_agent
              rabbitmq_web_dispatch

            set 3 plugins.
            Offline change; changes will take effect at broker restart.
            """,
            ""),
        run("rabbitmq-plugins", "-q enable --offline rabbitmq_management", ""));
    assertEquals("[rabbitmq_management].\n", Files.readString(file));
    assertEquals("rabbitmq_management\n", run("rabbitmq-plugins", "-n @ list -q -E -m", "").out());

    run("rabbitmq-plugins", "disable --offline rabbitmq_web_dispatch", "");
    assertEquals("[].\n", Files.readString(file), "What depends on a plug-in goes with it");
  }

  private Result run(String program, String line, String input) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    String home = directory.toString();
    int exitCode =
        new CliTool(
                program,
                Map.of("HOME", home, "SYS_PREFIX", home, "RABBITMQ_NODENAME", "rabbit@localhost"),
                new ByteArrayInputStream(input.getBytes(UTF_8)),
                new PrintStream(out, true, UTF_8),
                new PrintStream(err, true, UTF_8))
            .run(words(line));
    return new Result(exitCode, out.toString(UTF_8), err.toString(UTF_8));
  }

  private static List<String> words(String line) {
    return List.of(line.split(" ", -1));
  }
}
