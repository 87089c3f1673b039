package io.castellan.server.copy.backup;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.CommandLineParser;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Profiles;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Only resolves the options, and connects to nothing. */
class ServerOptionsTest {
  @TempDir Path home;

  @Test
  void brokersHaveNoDefaultBesideAnotherMachinesServers() {
    resolve("--zookeeper 127.0.0.1/apps");
    resolve("--zookeeper 192.0.2.1 --bootstrap-server localhost");
    assertRefused(
        "--zookeeper 192.0.2.1/apps",
        "192.0.2.1:2181 may belong to another cluster than localhost:9092");
    assertRefused(
        "--amqp http://192.0.2.1:15672 --zookeeper 127.0.0.1", "192.0.2.1:15672 may belong");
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

  private void assertRefused(String line, String expected) {
    String error = assertThrows(ConfigException.class, () -> resolve(line)).toString();
    assertTrue(error.contains(expected), error);
  }

  private void resolve(String line) {
    ServerOptions options = new ServerOptions();
    CommandLineParser.parse(options, List.of(line.split(" ")));
    options.resolve(new Invocation(Terminal.silent(), Map.of("HOME", home.toString())));
  }
}
