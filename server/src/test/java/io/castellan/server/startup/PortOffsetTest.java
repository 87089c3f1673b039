package io.castellan.server.startup;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.config.ConfigException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PortOffsetTest {
  private static final String SAMPLES =
      "--zoo-cfg ../config/zoo.cfg --server-properties ../config/server.properties";

  @Test
  void movesEveryPortAndDirectoryOfTheSamples() {
    ServerConfig config = load(SAMPLES + " --amqp --schema-registry --port-offset 100");

    assertEquals(2281, requireNonNull(config.zooKeeper()).settings().getInt("clientPort"));
    assertTrue(config.zooKeeper().disk().dataDir().endsWith("data/zookeeper-offset-100"));
    Map<String, String> broker = requireNonNull(config.broker()).settings().originals();
    assertEquals("PLAINTEXT://:9192", broker.get("listeners"));
    assertEquals("localhost:2281", broker.get("zookeeper.connect"));
    assertEquals("data/kafka-offset-100", broker.get("log.dirs"));
    assertEquals("127.0.0.1:8181", broker.get("castellan.schema.registry.listener"));
    var amqp = requireNonNull(config.amqp()).reload();
    assertEquals(5772, amqp.listeners().get(0).address().getPort());
    assertEquals(15772, amqp.managementListeners().get(0).address().getPort());
    assertEquals("rabbit-100@localhost", amqp.nodeName());
  }

  @Test
  void movesThePortsOfMqttAndStomp() {
    var amqp = requireNonNull(load(SAMPLES + " --mqtt --stomp --port-offset 100").amqp()).reload();

    assertTrue(amqp.plugins().containsAll(Plugins.PROTOCOLS));
    assertTrue(amqp.plugins().contains(Plugins.MANAGEMENT));
    assertEquals(
        List.of(1983, 15775, 61713, 15774),
        Plugins.PROTOCOLS.stream()
            .map(name -> amqp.pluginKeys().port(name).listeners().get(0).address().getPort())
            .toList());
  }

  @Test
  void movesTheControllerButNoOverride() {
    Map<String, String> node =
        requireNonNull(
                load("--server-properties ../config/server-kraft.properties --port-offset=7 --override log.dirs=mine")
                    .kraft())
            .settings()
            .originals();

    assertEquals("PLAINTEXT://:9099,CONTROLLER://localhost:9100", node.get("listeners"));
    assertEquals("localhost:9100", node.get("controller.quorum.bootstrap.servers"));
    assertEquals("mine", node.get("log.dirs"));
  }

  @Test
  void namesAPortThatDoesNotFit() {
    var error =
        assertThrows(ConfigException.class, () -> load(SAMPLES + " --amqp --port-offset 50000"));

    assertTrue(error.toString().contains("port 15672 beyond 65535"), error.getMessage());
  }

  private static ServerConfig load(String options) {
    return ServerConfig.load(
        ServerCommandLineOptions.parse(List.of(options.split(" "))), Map.of(), Map.of());
  }
}
