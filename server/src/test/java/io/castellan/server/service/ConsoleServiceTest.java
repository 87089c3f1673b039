package io.castellan.server.service;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ZooCfg;
import io.castellan.server.health.HealthSource;
import io.castellan.server.startup.ServerConfig;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the start of a node whose console port is in use by another process. */
class ConsoleServiceTest {
  @TempDir Path directory;
  private ServerSocket otherProcess;
  private String takenAddress;

  @BeforeEach
  void takePort() throws IOException {
    otherProcess = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    takenAddress = "127.0.0.1:" + otherProcess.getLocalPort();
  }

  @AfterEach
  void releasePort() throws IOException {
    otherProcess.close();
  }

  @Test
  void nodeStartsWithoutConsoleIfTheDefaultPortIsTaken() throws IOException {
    try (ConsoleService console = console(Map.of(), takenAddress)) {
      console.start();

      assertTrue(console.summary().get(0).startsWith("The web console is off"));
    }
  }

  @Test
  void startFailsIfTheConfiguredPortIsTaken() {
    try (ConsoleService console =
        console(Map.of("castellan.console.listener", takenAddress), null)) {
      IOException failure = assertThrows(IOException.class, console::start);

      assertTrue(failure.toString().contains(takenAddress), failure.toString());
    }
  }

  private ConsoleService console(
      Map<String, String> consoleKeys, @Nullable String defaultListener) {
    Map<String, String> zooCfg = new HashMap<>(consoleKeys);
    zooCfg.put("dataDir", directory.toString());
    zooCfg.put("clientPort", Integer.toString(FreePorts.free()));
    ServerConfig config = new ServerConfig(ZooCfg.of(zooCfg, Map.of()), null, null, List.of());
    return new ConsoleService(
        config, defaultListener, () -> null, () -> null, null, HealthSource.HEALTHY, null, null);
  }
}
