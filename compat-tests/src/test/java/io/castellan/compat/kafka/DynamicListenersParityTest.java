package io.castellan.compat.kafka;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliTranscriptAssertions;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests that a listener can be added, advertised and removed on a running broker, as in Apache
 * Kafka. The added listener must survive a restart, and a producer on another listener must lose no
 * records.
 *
 * <p>This test runs only with {@code castellan.matrix=full}. The default build covers dynamic
 * listeners with the tests in the server module.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
@ZooKeeperOnly
class DynamicListenersParityTest {
  private static final TempServerDirectories WORKSPACE = new TempServerDirectories("listeners");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final ApacheRelease RELEASE = ApacheRelease.KAFKA_3_9_2;
  private static final String BROKER = "--entity-type brokers --entity-name 0";
  private static final List<String> BROKER_CONFIG =
      List.of("listener.security.protocol.map=PLAINTEXT:PLAINTEXT,OUT:PLAINTEXT");

  private final int zooKeeperPort = FreePorts.free();

  /** Starts a broker, or restarts it on the same directory. */
  private interface BrokerStarter {
    TestServer start(Path directory, int port, String connect);
  }

  @AfterAll
  static void stop() {
    WORKSPACE.close();
  }

  @Test
  // the ZooKeeper server in the try-with-resources is never referenced; it only needs to keep
  // running
  @SuppressWarnings("try")
  void dynamicListenerChangesMatchApacheKafka() {
    try (TestServer zooKeeper =
            CastellanLauncher.zooKeeper(WORKSPACE.directory("zookeeper"), zooKeeperPort);
        ApacheCliToolRunner tools = new ApacheCliToolRunner(RELEASE)) {
      String apache =
          runScenario(
              tools,
              "apache",
              (directory, port, connect) ->
                  ApacheServerLauncher.kafka(
                      RELEASE,
                      directory,
                      port,
                      connect,
                      BROKER_CONFIG,
                      JavaCommandBuilder.LIGHTWEIGHT_OPTIONS));
      String castellan =
          runScenario(
              tools,
              "castellan",
              (directory, port, connect) ->
                  CastellanLauncher.kafka(
                      directory,
                      port,
                      connect,
                      BROKER_CONFIG,
                      JavaCommandBuilder.LIGHTWEIGHT_OPTIONS));
      CliTranscriptAssertions.assertEqual("$ ", apache, castellan);
    }
  }

  // the restarted broker in the try-with-resources is never referenced; the test reaches it through
  // its ports
  @SuppressWarnings("try")
  private String runScenario(ApacheCliToolRunner tools, String name, BrokerStarter starter) {
    Path directory = WORKSPACE.directory(name);
    int port = FreePorts.free();
    int addedPort = FreePorts.free();
    String connect = "127.0.0.1:" + zooKeeperPort + "/" + name;
    String originalListener = "PLAINTEXT://127.0.0.1:" + port;
    String bothListeners = originalListener + ",OUT://127.0.0.1:" + addedPort;
    KafkaCliTranscriptRecorder recorder =
        new KafkaCliTranscriptRecorder(tools, "127.0.0.1:" + port, connect);
    KafkaCliTranscriptRecorder externalRecorder =
        new KafkaCliTranscriptRecorder(tools, "127.0.0.1:" + addedPort, connect);
    try (TestServer broker = starter.start(directory, port, connect)) {
      recorder.run(ApacheCliTool.TOPICS, "--create --topic t --partitions 1");
      try (AckedRecordDurabilityVerifier producers =
          new AckedRecordDurabilityVerifier("127.0.0.1:" + port, "t", 1)) {
        producers.awaitMore(100);
        addConfig(
            recorder,
            "listeners=[" + bothListeners + "],advertised.listeners=[" + bothListeners + "]");
        externalRecorder.await(ApacheCliTool.TOPICS, "--describe --topic t", "Leader: 0");
        tryInvalidChanges(recorder, bothListeners);
        describe(recorder);
        producers.awaitMore(100);
        broker.stop();
        try (TestServer restarted = starter.start(directory, port, connect)) {
          externalRecorder.await(ApacheCliTool.TOPICS, "--describe --topic t", "Leader: 0");
          describe(externalRecorder);
          recorder.run(
              ApacheCliTool.CONFIGS,
              BROKER + " --alter --delete-config listeners,advertised.listeners");
          Await.until("the listener to close", TIMEOUT, () -> !isOpen(addedPort));
          producers.awaitMore(100);
          producers.stopAndVerify();
        }
      }
    }
    // Mask the text of validation errors, because Castellan and Apache Kafka word them differently.
    return (recorder.transcript() + externalRecorder.transcript())
        .replaceAll("(InvalidRequestException: ).*", "$1...");
  }

  private static void tryInvalidChanges(KafkaCliTranscriptRecorder recorder, String bothListeners) {
    String addedListener = bothListeners.substring(bothListeners.indexOf(',') + 1);
    addConfig(recorder, "listeners=" + addedListener);
    addConfig(recorder, "listeners=[" + bothListeners + ",NEW://127.0.0.1:1]");
    addConfig(recorder, "advertised.listeners=[" + bothListeners + ",NEW://127.0.0.1:1]");
    addConfig(recorder, "listener.security.protocol.map=[PLAINTEXT:SASL_PLAINTEXT,OUT:PLAINTEXT]");
    // This change of the SASL mechanism is valid, unlike the listener changes above. The broker
    // accepts it and applies it on restart.
    addConfig(recorder, "listener.name.out.sasl.enabled.mechanisms=PLAIN");
  }

  private static void addConfig(KafkaCliTranscriptRecorder recorder, String added) {
    recorder.run(ApacheCliTool.CONFIGS, BROKER + " --alter --add-config " + added);
  }

  private static void describe(KafkaCliTranscriptRecorder recorder) {
    recorder.run(ApacheCliTool.CONFIGS, BROKER + " --describe");
  }

  private static boolean isOpen(int port) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException refused) {
      return false;
    }
  }
}
