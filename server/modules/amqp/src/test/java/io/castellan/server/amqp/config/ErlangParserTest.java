package io.castellan.server.amqp.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ErlangParserTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          [a@b, 'tlsv1.2', fun m:f/1] % c     | [a@b, tlsv1.2, fun m:f/1]
          {1_000, -2, 16#ff, 0.5e1, $a}       | [1000, -2, 255, 0.5e1, 97]
          "50%" " \\"\\\\\\x41\\101\\x{e9}"   | 50% "\\AAé
          [<<>>, << "é"/utf8, 33 >>, ~"s"]    | [, é!, s]
          <<16#4142:16, 16#4344:16/little>>   | ABDC
          <<16#4141:16/unsigned-native>>      | AA
          [#{a => [], b => {}}]               | [[[a, []], [b, []]]]
          """)
  void readsLiterals(String text, String expected) {
    assertEquals(expected, show(ErlangParser.parse(text, "")));
  }

  /** A semicolon stands for a line break. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          [;a,;% b;].        | 2: remove the comma before ]
          [;{a, 1};{b, 2}].  | 3: expected a comma, or ] for the bracket of line 1, but found {
          [;{a, [1];].       | 3: expected a comma, or } for the bracket of line 2, but found ]
          [a;]               | 2: expected the final period, but found the end
          [].;[].            | 2: expected nothing after the first term, but found [
          [;"a,;"b"].        | 2: the quote " is not closed
          [;# note;a].       | 2: expected a value, but found #. Comments start with %
          [Secret].          | 1: expected a value, but found a word. Text needs quotes
          [“a”].             | 1: expected a value, but found a typographic quote
          [99#1].            | 1: this is not a number in base 99
          heartbeat = 1      | 1: Erlang terms must start with [. Lines of key = value belong in rabbitmq.conf
          """)
  void errorsHaveTheLineAndTheCause(String text, String expected, @TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("a.config"), text.replace(";", "\r\n"));
    assertEquals(
        file + ": line " + expected,
        assertThrows(ConfigException.class, () -> ErlangParser.read(file)).getMessage());
  }

  @Test
  void refusesEveryTruncationAndDeepNesting() {
    String text = "[{a, <<\"b\\x41\"/utf8, 1>>}, #{'c' => $\\n}, 2#1, 1.5]";
    for (int end = 0; end < text.length(); end++) {
      String part = text.substring(0, end);
      assertThrows(ConfigException.class, () -> ErlangParser.parse(part, ""), part);
    }
    assertThrows(ConfigException.class, () -> ErlangParser.parse("[".repeat(100_000), ""));
  }

  private static String show(ErlangTerm term) {
    return term.isScalar()
        ? term.text()
        : term.items().stream().map(ErlangParserTest::show).toList().toString();
  }
}
