package io.castellan.server.tool.commandtree;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.CommandLineParser;
import io.castellan.server.cli.Profiles;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class CommandTreeTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

  @TempDir Path home;

  @Test
  void helpListsExactlyTheCommands() throws IOException {
    assertEquals(
        CommandTree.names().stream().sorted().toList(),
        Files.readAllLines(ROOT.resolve("libexec/help/castellan.txt")).stream()
            .filter(line -> line.matches(" {2}[a-z].*"))
            .map(line -> line.strip().split(" ", 2)[0])
            .sorted()
            .toList());
  }

  @Test
  void everyCommandHasHelp() throws Exception {
    for (String name : CommandTree.JAVA_COMMANDS) {
      assertHelp(name, CommandLineParser.of(CommandTree.withAliases(CommandTree.create(name))));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          statsu                         | Did you mean status?
          profile lst                    | Did you mean list?
          profile                        | usage: castellan profile
          topic --profile p list         | Put --profile after the subcommand
          consume --topic t              | Give the topic without --topic
          produce t --value-format avro  | --value-format must be one of text, hex, schema,
          consume t --print key,size     | --print must be one of topic,
          backup list --form x           | Unknown option --form. Did you mean --from?
          backup                         | --to is required
          backup --to x list --from x    | Put the options after list
          mirror status                  | Give --from or --from-profile
          mirror --from-config /dev/null | Give --from or --from-profile
          mirror --topic-config s3cret   | --topic-config requires KEY=VALUE.
          """)
  void invalidArgumentsExitWithTwo(String line, String expected) throws Exception {
    CommandRun run = CommandRun.of(line.split(" "));
    assertEquals(2, run.exitCode(), run::toString);
    assertEquals("", run.out());
    assertTrue(run.err().contains(expected), run::toString);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "lag --command-config FILE",
        "rebalance --command-config FILE",
        "drain 1 --profile down",
        "backup --to HOME --command-config FILE",
        "mirror --from-profile down --to-config FILE",
        "topic list --profile down"
      })
  void commandNamesAndUsesTheBrokersOfItsFile(String line) throws Exception {
    String address = "127.0.0.1:" + FreePorts.free();
    Map<String, String> environment = Map.of("HOME", home.toString());
    Path file = new Profiles(environment).create("down", Map.of("bootstrap.servers", address));

    CommandRun run =
        CommandRun.of(
            environment,
            "",
            false,
            line.replace("HOME", home.toString()).replace("FILE", file.toString()).split(" "));

    assertEquals(1, run.exitCode(), run::toString);
    assertTrue(run.toString().contains(address + " ("), run::toString);
    assertTrue(run.err().contains(address + ": connection refused"), run::toString);
  }

  @Test
  void bashCompletesCommandsOptionsAndProfiles() throws Exception {
    new Profiles(Map.of("HOME", home.toString())).create("prod", Map.of());
    Files.writeString(home.resolve("completion"), CommandRun.of("completion", "bash").out());

    assertEquals(
        "accept-loss\npromote\n--force\n--forget\nprod\nprod\n--zoo-cfg\n--execute\ninstall\nzsh\n--join\n",
        bash(
            """
            . ./completion
            tab() { COMP_WORDS=("$ROOT/bin/castellan" "$@") COMP_CWORD=$#; _castellan; echo "${COMPREPLY[*]}"; }
            tab acc; tab mirror p; tab mirror promote --fo; tab backup --to list --fo; tab drain --profile =; tab profile use ''
            tab start --zoo; tab accept-loss --e; tab tools i; tab completion z; tab topic consume --jo
            """));
  }

  @Test
  @Tag("slow")
  @EnabledOnOs(OS.LINUX)
  void lostOutputAndUndecodableArgumentsFailButAClosedPipeDoesNot() throws Exception {
    assertEquals(
        """
        castellan: Cannot write to standard output: No space left on device
        1
        0
        castellan: Argument 3 is not valid
        2
        castellan: Cannot read the input: standard input is closed
        2
        """,
        bash(
            """
            castellan() { "$JAVA" -XX:TieredStopAtLevel=1 $option io.castellan.server.main.KafkaTools "$@"; echo $? >&2; }
            castellan profile list >/dev/full
            castellan profile list | true
            castellan profile show $'\\xc3\\xa4' 2>&1 | cut -d' ' -f1-6
            option=-Dcastellan.stdin.closed=true castellan schema create s - --type avro
            """));
  }

  private static void assertHelp(String path, CommandLine command) throws Exception {
    CommandRun run = CommandRun.of((path + " --help").split(" "));
    assertEquals(0, run.exitCode(), run::toString);
    assertTrue(run.out().startsWith("usage: castellan " + path), run::toString);
    for (CommandLine child : command.getSubcommands().values()) {
      assertHelp(path + " " + child.getCommandName(), child);
    }
  }

  private String bash(String script) throws IOException {
    ProcessBuilder shell =
        new ProcessBuilder("bash", "-c", script).directory(home.toFile()).redirectErrorStream(true);
    shell.environment().keySet().retainAll(Set.of("PATH"));
    shell
        .environment()
        .putAll(
            Map.of(
                "HOME",
                home.toString(),
                "ROOT",
                ROOT.toString(),
                "LC_ALL",
                "C",
                "JAVA",
                System.getProperty("java.home") + "/bin/java",
                "CLASSPATH",
                System.getProperty("java.class.path")));
    return new String(shell.start().getInputStream().readAllBytes(), UTF_8);
  }
}
