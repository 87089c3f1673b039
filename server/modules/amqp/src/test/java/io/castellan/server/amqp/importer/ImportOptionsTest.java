package io.castellan.server.amqp.importer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.CommandLineParser;
import io.castellan.server.cli.CommandRunner;
import io.castellan.server.cli.Terminal;
import io.castellan.server.net.NettyTransport;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImportOptionsTest {
  @Test
  void derivesTheAmqpAddressAndTakesPasswordsFromTheUrlOrTheEnvironment() {
    ImportOptions options = new ImportOptions();
    CommandLineParser.parse(
        options,
        List.of("--from=http://a:p%40s:s@old:80", "--to=http://b@new", "--to-amqp=amqp://[::1]"));
    Map<String, String> env = Map.of("CASTELLAN_FROM_PASSWORD", "x", "CASTELLAN_TO_PASSWORD", "y");

    try (NettyTransport transport = NettyTransport.open("test", 1)) {
      assertEquals("a p@s:s old:5672", describe(options.source(env, transport)));
      assertEquals("b y [::1]:5672", describe(options.target(env, transport)));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "--dry-run, --from",
    "http://u:secret@h, --from",
    "--from http://h http://u:secret@h, needs an option before it",
    "--form http://u:secret@h, --from",
    "--from http://u:secret%@h, percent-encoded",
    "--from amqp://u:secret@h, --from must be http",
    "--from http://h --from-amqp amqp://u:secret@h, with no user or vhost",
    "--from http://h --timeout 0, --timeout must be",
    "--from http://h --queue (, --queue"
  })
  void refusesBadArgumentsWithoutShowingAPassword(String line, String expected) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream stream = new PrintStream(bytes, true, UTF_8);

    int exitCode =
        CommandRunner.run(
            new ImportOptions(),
            List.of(line.split(" ", -1)),
            Terminal.of(stream, stream),
            Map.of());

    String output = bytes.toString(UTF_8);
    assertEquals(2, exitCode, output);
    assertTrue(output.contains(expected), output);
    assertFalse(output.contains("secret"), output);
  }

  private static String describe(ImportEndpoint server) {
    return server.user() + " " + server.password() + " " + server.amqp();
  }
}
