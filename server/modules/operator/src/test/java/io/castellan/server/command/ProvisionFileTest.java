package io.castellan.server.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.kafkaclient.admin.TopicDraft;
import io.castellan.server.ops.provision.Provisioner.Wanted;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProvisionFileTest {
  @TempDir Path directory;

  @Test
  void ownKeysWinOverMergedOnesAndEarlierOverLater() throws IOException {
    Wanted wanted =
        read(
            """
            defaults:
              wide: &wide {partitions: 1_000, config: &week {retention.ms: 7d}}
              safe: &safe {partitions: 2, replicationFactor: 3}
            topics:
            - {name: a, <<: [*wide, *safe]}
            - name: b
              partitions: 5
              <<: *safe
              config: {<<: *week, cleanup.policy: [compact, delete], preallocate: Yes}
            """);
    assertEquals(
        List.of(
            new TopicDraft("a", 1000, (short) 3, Map.of("retention.ms", "604800000")),
            new TopicDraft(
                "b",
                5,
                (short) 3,
                Map.of(
                    "retention.ms",
                    "604800000",
                    "cleanup.policy",
                    "compact,delete",
                    "preallocate",
                    "true"))),
        wanted.topics());
  }

  @Test
  void manyTopicsShareOneAnchor() throws IOException {
    String topics = lines(1000, "- {<<: *usual, name: t%d}");
    assertEquals(1000, read("x-usual: &usual {partitions: 3}\ntopics:\n" + topics).topics().size());
  }

  @ParameterizedTest
  @CsvSource({"True, 3", "yes, 3", "ON, 3", "False, 1", "no, 1"})
  void flagsAreYamlsBooleans(String word, int acls) throws IOException {
    String acl = "acls: [{principal: a, topic: t, operations: write, producer: " + word + "}]";
    assertEquals(acls, read(acl).acls().size());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\ufefftopics:\r\n- name: a\r\n\t\r\n\r\n",
        "{\n\t\"topics\": [\n\t\t{\"name\": \"a\"}\n\t]\n}",
        "---\nusers:\n---\ntopics: [{name: a}]\n---\n"
      })
  void ordinaryFilesAreAccepted(String text) throws IOException {
    assertEquals(List.of("a"), read(text).topics().stream().map(TopicDraft::name).toList());
  }

  @Test
  void aPipeIsAccepted() throws Exception {
    Path pipe = directory.resolve("pipe");
    assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
    var writer = new FutureTask<>(() -> Files.writeString(pipe, "topics: [{name: a}]"));
    new Thread(writer).start();
    assertEquals(1, new ProvisionFile(pipe, Terminal.silent()).read().topics().size());
    writer.get();
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void aPasswordFileMayHaveAMarkAndEmptyLastLines(String charset) throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("p"), "\ufeffpäss word\r\n \r\n\r\n", Charset.forName(charset));
    var passwords = read("users: [{name: a, passwordFile: " + file + "}]").users().get("a");
    assertEquals("päss word", Objects.requireNonNull(passwords).get(0).password());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          '# nothing'                                                      | It is empty
          topic: &a [{name: a}]                                            | Unknown key topic
          topics: [&a {name: a, <<: *a}]                                   | includes itself
          topics: [{name: null}]                                           | name has no value
          topics: [{name: !env NAME}]                                      | the tag !env
          topics: [{name: a, config: {cleanup.policy: }}]                  | cleanup.policy has no value
          acls: [{principal: ~, topic: t, producer: true}]                 | principal has no value
          acls: [{principal: "a,b", topic: t, producer: true}]             | looks like a list
          acls: [{principal: "${APP}", topic: t, producer: true}]          | not expanded
          acls: [{principal: a, topic: t, producer: true, host: []}]       | host is an empty list
          acls: [{principal: a, topic: t, producer: true, prefix: orders}] | prefix must be false or true
          """)
  void whatCouldBeMisreadIsRefused(String text, String cause) {
    assertRefused(text, cause);
  }

  @Test
  void expansionIsBounded() {
    String doubling =
        IntStream.range(0, 40)
            .mapToObj(i -> "x-%1$d: &m%1$d {<<: [*m%2$d, *m%2$d]}\n".formatted(i + 1, i))
            .collect(Collectors.joining());
    assertRefused("permissions: &unused [{principal: a}]\ntopics: []", "permissions");
    assertRefused("x-0: &m0 {name: a}\n" + doubling + "topics: [*m40]", "aliases expand");
    assertRefused(
        "x-names: &n\n"
            + lines(1000, "- n%d")
            + "acls: [{principal: *n, topic: *n, producer: true}]",
        "more than 200000 ACLs");
  }

  private static String lines(int count, String format) {
    return IntStream.range(0, count)
        .mapToObj(i -> format.formatted(i) + "\n")
        .collect(Collectors.joining());
  }

  private static void assertRefused(String text, String cause) {
    String message =
        String.valueOf(assertThrows(ConfigException.class, () -> read(text)).getMessage());
    assertTrue(message.contains(cause), message);
  }

  private static Wanted read(String text) throws IOException {
    Terminal silent = Terminal.silent();
    var input = new ByteArrayInputStream(text.getBytes(UTF_8));
    return new ProvisionFile(
            Path.of("-"), new Terminal(input, silent.out(), silent.err(), false, false))
        .read();
  }
}
