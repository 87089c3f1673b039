package io.castellan.server.copy.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Profiles;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyReport;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Only resolves the options, and connects to nothing. */
class ServerOptionsTest {
  @TempDir Path home;

  @Test
  void defaultBrokersBesideAnotherMachinesServersGetAWarning() {
    assertEquals("", resolve("--zookeeper 127.0.0.1/apps --amqp http://localhost:15672"));
    assertEquals("", resolve("--zookeeper zk --bootstrap-server localhost"));
    for (String line : List.of("--zookeeper zk/apps", "--amqp http://mq:15672")) {
      assertTrue(resolve(line).contains("may name another cluster than localhost:9092"), line);
    }
    assertRefused("--zookeeper=", "--zookeeper is empty");
  }

  @Test
  void currentProfilesLoginsGoToNoAddressFromTheCommandLine() throws IOException {
    Profiles profiles = new Profiles(Map.of("HOME", home.toString()));
    profiles.create("prod", Map.of("bootstrap.servers", "p:1", "amqp.password", "x"));
    profiles.use("prod");
    resolve("--wait 1");
    resolve("--amqp http://127.0.0.1 --profile prod");
    assertRefused("--amqp http://127.0.0.1", "(profile prod)");
  }

  @Test
  void clusterIsNamedOnStandardError() throws Exception {
    var said = new ByteArrayOutputStream();
    var terminal = Terminal.of(Terminal.silent().out(), new PrintStream(said, true, UTF_8));
    try (var call = new Invocation(terminal, Map.of())) {
      ServerOptions options = new ServerOptions();
      options.resolve(call);
      options.kafka(
          "Source", new CopyContext(new CopyReport(terminal.out()), call.transport(), call));
    }
    assertEquals("castellan: Source: localhost:9092 (the default)\n", said.toString(UTF_8));
  }

  private void assertRefused(String line, String expected) {
    String error = assertThrows(ConfigException.class, () -> resolve(line)).toString();
    assertTrue(error.contains(expected), error);
  }

  private String resolve(String line) {
    var said = new ByteArrayOutputStream();
    var err = new PrintStream(said, true, UTF_8);
    ServerOptions options = new ServerOptions();
    CommandLine.populateCommand(options, line.split(" "));
    options.resolve(new Invocation(Terminal.of(err, err), Map.of("HOME", home.toString())));
    return said.toString(UTF_8);
  }
}
