package io.castellan.server.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.CommandLineParser;
import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LagOptionsTest {
  @Test
  void watchIntervalIsOptional() {
    assertEquals(0, parse().watchIntervalSeconds);
    assertEquals(2, parse("--watch").watchIntervalSeconds);
    assertEquals(7, parse("--watch", "7").watchIntervalSeconds);
    assertEquals(2, parse("--watch", "7", "--watch").watchIntervalSeconds);
    LagCommand options = parse("--watch", "--group", "g", "--partitions");
    assertEquals(2, options.watchIntervalSeconds);
    assertEquals("g", options.group);
    assertTrue(options.partitions);
  }

  @Test
  void groupMayHaveAnyName(@TempDir Path dir) throws IOException {
    String file = "@" + Files.writeString(dir.resolve("arguments"), "other");
    for (String name :
        List.of(
            file, "--partitions", "-h", "--", "", "\"a\"", "a=b", "${sys:user.dir}", "--group=x")) {
      assertEquals(name, parse("--group", name).group);
      assertEquals(name, parse("--group=" + name).group);
    }
  }

  @Test
  void lastValueWins() {
    assertEquals("b", parse("--group", "a", "--group", "b").group);
    assertTrue(parse("--partitions", "--partitions").partitions);
  }

  @Test
  void errorNamesTheArgument() {
    assertRejected("Unknown option --part", "--part");
    assertRejected("Unknown option --", "--");
    assertRejected("Unknown option orders", "orders");
    assertRejected("Unknown option 0", "--watch", "0");
    assertRejected("--group requires a value", "--group");
  }

  private static void assertRejected(String problem, String... arguments) {
    assertEquals(
        problem + ". Run castellan lag --help for the options",
        assertThrows(ConfigException.class, () -> parse(arguments)).getMessage());
  }

  private static LagCommand parse(String... arguments) {
    var options = new LagCommand();
    CommandLineParser.parse(options, List.of(arguments));
    return options;
  }
}
