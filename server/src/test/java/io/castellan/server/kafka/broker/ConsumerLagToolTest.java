package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.Terminal;
import io.castellan.server.tls.TestKeyStoreGenerator;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConsumerLagToolTest {

  @TempDir Path dir;

  @Test
  void printsGroupLag() throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir)) {
      String server = broker.bootstrap();
      produce(server);
      commit(server, "slow", 2);
      commit(server, "quick", 9);
      assertEquals(
          List.of("GROUP LAG", "slow 8", "quick 1"),
          runTool(0, "--bootstrap-server", "127.0.0.1:1," + server).stream()
              .map(line -> line.replaceAll("^(\\S+) .* (\\S+)$", "$1 $2"))
              .toList());
      assertTrue(
          runTool(0, "--bootstrap-server", server, "--group", "quick", "--partitions")
              .get(1)
              .matches("quick +t-0 +1"));
      assertEquals(
          "castellan: lag unavailable for group none: GROUP_ID_NOT_FOUND",
          runTool(1, "--bootstrap-server", server, "--group", "none").get(1));
      commit(server, "a\nb\033[2J", 0);
      assertTrue(runTool(0, "--bootstrap-server", server).get(1).startsWith("a\\nb\\u001b[2J "));
    }
    assertEquals(
        List.of("castellan: Unknown option --what. Run castellan lag --help for the options"),
        runTool(2, "--what"),
        "invalid arguments");
    assertTrue(
        runTool(1, "--bootstrap-server", "127.0.0.1:1")
            .get(0)
            .startsWith("castellan: No response from the broker at 127.0.0.1:1"));
    Path damaged = Files.writeString(dir.resolve("damaged.p12"), "no key store");
    Path config =
        Files.write(
            dir.resolve("tls.properties"),
            List.of("security.protocol=SSL", "ssl.truststore.location=" + damaged));
    assertTrue(
        runTool(1, "--bootstrap-server", "127.0.0.1:1", "--command-config", config.toString())
            .get(0)
            .contains("damaged.p12"));
  }

  @Test
  void printsHelp() throws Exception {
    List<String> help = runTool(0, "--help");
    assertTrue(help.get(0).startsWith("usage: castellan lag [--bootstrap-server "), help::toString);
    assertEquals(help, runTool(0, "-h", "--group"));
  }

  @Test
  void watchModeSurvivesBrokerRestart() throws Exception {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(dir)) {
      produce(broker.bootstrap());
      commit(broker.bootstrap(), "slow", 2);
      Thread watch =
          new Thread(
              () -> {
                try {
                  CommandTree.run(
                      List.of("lag", "--bootstrap-server", broker.bootstrap(), "--watch", "1"),
                      new Terminal(InputStream.nullInputStream(), out, out, false, false),
                      Map.of());
                } catch (InterruptedException expected) {
                  // the test stops the tool by interrupting it
                }
              },
              "watch");
      watch.start();
      Await.eventually(() ->
          assertTrue(
              output.toString(StandardCharsets.UTF_8).matches("(?s).*slow +t +8\\s.*"),
              output::toString));
      broker.restart();
      output.reset();
      Await.eventually(() ->
          assertTrue(
              output.toString(StandardCharsets.UTF_8).matches("(?s).*slow +t +8\\s.*"),
              output::toString));
      assertTrue(watch.isAlive());
      watch.interrupt();
      watch.join();
    }
  }

  // Suppresses the compiler warning about an unused try-with-resources variable. The test reaches
  // the broker only over the network.
  @SuppressWarnings("try")
  @Test
  void connectsToSaslSslListenerWithCommandConfig() throws Exception {
    Path keys = TestKeyStoreGenerator.make(dir.resolve("keys.p12"), "CN=broker", "ip:127.0.0.1");
    int secured = FreePorts.free();
    int plain = FreePorts.free();
    String module = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
    Map<String, String> properties =
        Map.of(
            "listeners",
            "PLAINTEXT://127.0.0.1:" + plain + ",SASL_SSL://127.0.0.1:" + secured,
            "ssl.keystore.location",
            keys.toString(),
            "ssl.keystore.password",
            TestKeyStoreGenerator.PASSWORD,
            "sasl.enabled.mechanisms",
            "PLAIN",
            "listener.name.sasl_ssl.plain.sasl.jaas.config",
            module + "user_alice=\"secret\";");
    try (SingleBrokerTestCluster broker =
        new SingleBrokerTestCluster(Files.createDirectory(dir.resolve("b")), properties)) {
      produce("127.0.0.1:" + plain);
      commit("127.0.0.1:" + plain, "slow", 2);
      String server = "127.0.0.1:" + secured;
      List<String> lags =
          runTool(
              0, "--bootstrap-server", server, "--command-config", config(keys, module, "secret"));
      assertTrue(lags.get(1).matches("slow +t +8"), lags::toString);
      List<String> errorLines =
          runTool(
              1, "--bootstrap-server", server, "--command-config", config(keys, module, "wrong"));
      assertTrue(
          errorLines.get(0).contains("PLAIN as alice failed to authenticate"),
          errorLines::toString);
    }
  }

  private String config(Path trusted, String module, String password) throws Exception {
    Path file = dir.resolve(password + ".properties");
    Files.writeString(
        file,
        """
        security.protocol=SASL_SSL
        ssl.truststore.location=%s
        ssl.truststore.password=%s
        sasl.mechanism=PLAIN
        sasl.jaas.config=%susername="alice" password="%s";
        """
            .formatted(trusted, TestKeyStoreGenerator.PASSWORD, module, password));
    return file.toString();
  }

  private static void produce(String server) throws Exception {
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(
            properties(server), new ByteArraySerializer(), new ByteArraySerializer())) {
      for (int i = 0; i < 10; i++) {
        producer.send(new ProducerRecord<>("t", new byte[] {1})).get();
      }
    }
  }

  private static void commit(String server, String group, long offset) {
    Properties properties = properties(server);
    properties.put("group.id", group);
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.commitSync(
          Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(offset)),
          Duration.ofSeconds(30));
    }
  }

  private static Properties properties(String server) {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", server);
    return properties;
  }

  private static List<String> runTool(int exitCode, String... args) throws Exception {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    assertEquals(
        exitCode,
        CommandTree.run(
            Stream.concat(Stream.of("lag"), Stream.of(args)).toList(),
            new Terminal(InputStream.nullInputStream(), out, out, false, false),
            Map.of()));
    return bytes.toString(StandardCharsets.UTF_8).lines().toList();
  }
}
