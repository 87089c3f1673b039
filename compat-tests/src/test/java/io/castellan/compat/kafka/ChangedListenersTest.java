package io.castellan.compat.kafka;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Transcripts;
import io.castellan.compat.harness.Waiting;
import io.castellan.compat.harness.Workspace;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests that a listener can be added, advertised and removed on a running broker and survives a
 * restart, as in Apache Kafka, while a producer on another listener loses nothing. Runs only in the
 * full matrix, because the server module has its own tests for every build.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("isFullMatrix")
class ChangedListenersTest {
  private static final Workspace WORKSPACE = new Workspace("listeners");
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final StockRelease RELEASE = StockRelease.KAFKA_3_9_2;
  private static final String BROKER = "--entity-type brokers --entity-name 0";
  private static final List<String> LINES =
      List.of("listener.security.protocol.map=PLAINTEXT:PLAINTEXT,OUT:PLAINTEXT");

  private final int zooKeeperPort = Ports.free();

  /** Starts a broker, or restarts it on the same directory. */
  private interface Starter {
    ServerProcess start(Path directory, int port, String connect);
  }

  static boolean isAsked() {
    return Matrix.isFull();
  }

  @AfterAll
  static void stop() {
    WORKSPACE.close();
  }

  @Test
  @SuppressWarnings("try") // the ZooKeeper resource only needs to stay open
  void dynamicListenerChangesMatchApacheKafka() {
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(WORKSPACE.directory("zookeeper"), zooKeeperPort);
        ToolRunner tools = new ToolRunner(RELEASE)) {
      String stock =
          play(
              tools,
              "stock",
              (directory, port, connect) ->
                  StockServers.kafka(RELEASE, directory, port, connect, LINES, Jvm.LIGHT));
      String ours =
          play(
              tools,
              "ours",
              (directory, port, connect) ->
                  CastellanProcess.kafka(directory, port, connect, LINES, Jvm.LIGHT));
      Transcripts.assertEqual("$ ", stock, ours);
    }
  }

  @SuppressWarnings("try") // the restarted broker is used only through its ports
  private String play(ToolRunner tools, String name, Starter starter) {
    Path directory = WORKSPACE.directory(name);
    int port = Ports.free();
    int further = Ports.free();
    String connect = "127.0.0.1:" + zooKeeperPort + "/" + name;
    String inside = "PLAINTEXT://127.0.0.1:" + port;
    String both = inside + ",OUT://127.0.0.1:" + further;
    ToolSession session = new ToolSession(tools, "127.0.0.1:" + port, connect);
    ToolSession outside = new ToolSession(tools, "127.0.0.1:" + further, connect);
    try (ServerProcess broker = starter.start(directory, port, connect)) {
      session.run(StockTool.TOPICS, "--create --topic t --partitions 1");
      try (NumberedRecords records = new NumberedRecords("127.0.0.1:" + port, "t", 1)) {
        records.awaitMore(100);
        add(session, "listeners=[" + both + "],advertised.listeners=[" + both + "]");
        outside.await(StockTool.TOPICS, "--describe --topic t", "Leader: 0");
        refuse(session, both);
        describe(session);
        records.awaitMore(100);
        broker.stop();
        try (ServerProcess again = starter.start(directory, port, connect)) {
          outside.await(StockTool.TOPICS, "--describe --topic t", "Leader: 0");
          describe(outside);
          session.run(
              StockTool.CONFIGS,
              BROKER + " --alter --delete-config listeners,advertised.listeners");
          Waiting.until("the listener to close", LIMIT, () -> !isOpen(further));
          records.awaitMore(100);
          records.endAndCheck();
        }
      }
    }
    // The wording of validation errors differs, so it is not compared.
    return (session.transcript() + outside.transcript())
        .replaceAll("(InvalidRequestException: ).*", "$1...");
  }

  private static void refuse(ToolSession session, String both) {
    String outside = both.substring(both.indexOf(',') + 1);
    add(session, "listeners=" + outside);
    add(session, "listeners=[" + both + ",NEW://127.0.0.1:1]");
    add(session, "advertised.listeners=[" + both + ",NEW://127.0.0.1:1]");
    add(session, "listener.security.protocol.map=[PLAINTEXT:SASL_PLAINTEXT,OUT:PLAINTEXT]");
    // accepted; takes effect on restart
    add(session, "listener.name.out.sasl.enabled.mechanisms=PLAIN");
  }

  private static void add(ToolSession session, String added) {
    session.run(StockTool.CONFIGS, BROKER + " --alter --add-config " + added);
  }

  private static void describe(ToolSession session) {
    session.run(StockTool.CONFIGS, BROKER + " --describe");
  }

  private static boolean isOpen(int port) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException refused) {
      return false;
    }
  }
}
