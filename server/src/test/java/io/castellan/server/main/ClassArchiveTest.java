package io.castellan.server.main;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.ClientProperties;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.admin.AclCalls;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tool.commandtree.CommandRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the training run for the class data archive succeeds. The start scripts hide a failure
 * of that run, because it only makes startup slower.
 */
class ClassArchiveTest {
  @Test
  @Tag("slow")
  void trainingRunSucceedsAndAdmitsNoStranger(@TempDir Path dir) throws Exception {
    Path output = dir.resolve("output");
    Process training =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                Stranger.class.getName(),
                dir.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertTrue(training.waitFor(3, TimeUnit.MINUTES), "The training run did not exit");
      assertEquals(0, training.exitValue(), Files.readString(output));
    } finally {
      training.destroyForcibly();
    }

    String segment = "00000000000000000000.log";
    long backlogBytes = 2_700_000;
    assertTrue(Files.size(dir.resolve("kafka/training-0/" + segment)) > backlogBytes + 2_000);
    assertTrue(Files.size(dir.resolve("kafka/__consumer_offsets-0/" + segment)) > 0);
  }

  /** Runs the training, and tries each of its servers as a client without the login would. */
  static final class Stranger {
    private Stranger() {}

    public static void main(String[] arguments) throws Exception {
      List<String> tried = new ArrayList<>();
      ClassArchive.train(
          Path.of(arguments[0]),
          (protocol, port) -> {
            assertDoesNotThrow(() -> assertRefused(protocol, port));
            tried.add(protocol);
          });
      assertEquals(List.of("zookeeper", "kafka", "kafka", "kafka", "amqp"), tried);
      Map<String, String> reading =
          Map.of(
              "config.providers", "file",
              "config.providers.file.class",
                  "org.apache.kafka.common.config.provider.FileConfigProvider",
              "client.id", "${file:" + arguments[0] + "/zoo.cfg:clientPort}");
      String refusal =
          assertThrows(ConfigException.class, () -> ClientProperties.of(reading, Map.of()))
              .toString();
      assertTrue(refusal.contains("is not allowed"), refusal);
    }

    private static void assertRefused(String protocol, int port) throws Exception {
      String address = "127.0.0.1:" + port;
      if (protocol.equals("kafka")) {
        var config = new BrokerClientConfig("stranger", 60_000, 60_000, 1 << 20);
        try (var transport = NettyTransport.open("stranger", 1);
            var client =
                new BlockingKafkaClient(
                    transport, Codecs.interpreted(), new HostPort("127.0.0.1", port), config)) {
          // Brokers and controllers both serve this request.
          var refusal =
              assertThrows(IOException.class, () -> client.send(AclCalls.describe(null, null)));
          assertTrue(refusal.toString().contains("closed"), refusal::toString);
        }
        return;
      }
      boolean isAmqp = protocol.equals("amqp");
      String option = isAmqp ? "--amqp-uri=amqp://" : "--zookeeper=";
      System.setProperty("zookeeper.sasl.client", "false"); // This JVM has the JAAS file.
      CommandRun run = CommandRun.of("smoke-test", "--bootstrap-server", address, option + address);
      System.clearProperty("zookeeper.sasl.client");
      assertTrue(
          run.out().contains(isAmqp ? "ACCESS_REFUSED" : "REQUIRE_SASL_AUTH"), run::toString);
    }
  }
}
