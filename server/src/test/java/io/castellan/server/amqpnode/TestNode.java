package io.castellan.server.amqpnode;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.DistributionTls;
import io.castellan.server.amqp.config.NodeEnvironment;
import io.castellan.server.amqp.ctl.CliTool;
import io.castellan.server.amqp.node.ClusterTls;
import io.castellan.server.amqp.node.Cookie;
import io.castellan.server.amqp.node.NodeConnector;
import io.castellan.server.amqp.node.NodeRegistry;
import io.castellan.server.health.HealthSource;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.http.BlockingHttpClient;
import io.castellan.server.http.HttpApi;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.service.BrokerService;
import io.castellan.testing.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A node of {@code rabbitmq-server} in this process, which a test drives as the tools do. */
final class TestNode implements AutoCloseable {
  private static final int PATIENCE_MS = 120_000;

  final String name;
  volatile @Nullable String notLive;
  final Map<String, String> variables = new HashMap<>();
  @Nullable BrokerService kafka;

  private @Nullable AmqpNode node;
  private @Nullable FutureTask<Boolean> starting;
  private volatile @Nullable Throwable failure;

  TestNode(Path root, String shortName, String... config) throws IOException {
    name = shortName + "@127.0.0.1";
    Path home = Files.createDirectories(root.resolve(shortName));
    List<String> lines = new ArrayList<>(List.of(config));
    lines.add("listeners.tcp.default = 127.0.0.1:0");
    lines.add("distribution.listener.interface = 127.0.0.1");
    variables.put("RABBITMQ_CONFIG_FILE", "" + Files.write(home.resolve("rabbitmq.conf"), lines));
    variables.put("SYS_PREFIX", home.toString());
    variables.put("RABBITMQ_MNESIA_DIR", home.resolve("data").toString());
    variables.put("RABBITMQ_NODENAME", name);
    variables.put("RABBITMQ_ERLANG_COOKIE", "secret");
    variables.put("RABBITMQ_DIST_PORT", Integer.toString(FreePorts.free()));
    variables.put("CASTELLAN_NODE_REGISTRY", root.resolve("registry").toString());
  }

  AmqpConfig config() {
    return AmqpConfig.load(variables);
  }

  NodeStore store() {
    return requireNonNull(node).store();
  }

  HealthSource health() {
    return requireNonNull(requireNonNull(node).health());
  }

  /** Begins to start the node, which may then wait for others. */
  TestNode launch() {
    HealthSource health =
        new HealthSource() {
          @Override
          public @Nullable String reasonNotLive() {
            return notLive;
          }

          @Override
          public CompletableFuture<StopVerdict> canStop() {
            return health().canStop();
          }
        };
    AmqpNode launched =
        new AmqpNode(
            config(),
            false,
            kafka,
            health,
            (lane, cause) -> failure = cause,
            () -> failure = new AssertionError("the disk has failed"),
            () -> {});
    node = launched;
    starting =
        new FutureTask<>(() -> {
          launched.start();
          return true;
        });
    new Thread(starting, "start-" + name).start();
    return this;
  }

  TestNode awaitStart() throws Exception {
    requireNonNull(starting).get(PATIENCE_MS, TimeUnit.MILLISECONDS);
    return this;
  }

  TestNode start() throws Exception {
    return launch().awaitStart();
  }

  boolean isRunning() {
    return node != null && node.isRunning();
  }

  /** Returns whether the tools can reach the node. */
  boolean isListening() {
    return NodeRegistry.of(variables).find(name).isPresent();
  }

  JsonNode get(String route) throws IOException {
    return call("GET", route);
  }

  JsonNode command(String route) throws IOException {
    return call("POST", route);
  }

  JsonNode command(String route, TestNode subject) throws IOException {
    return command(route + "?node=" + subject.name);
  }

  /**
   * Runs a tool's command line, and returns its exit code, a space, and all that it has printed.
   */
  String tool(String line) {
    List<String> words = List.of(line.split(" ", -1));
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(output, true, UTF_8);
    int exitCode =
        new CliTool(words.get(0), variables, InputStream.nullInputStream(), out, out)
            .run(words.subList(1, words.size()));
    return exitCode + " " + output.toString(UTF_8);
  }

  /** Returns the code with which the node refuses a command. */
  String refusal(String route) {
    return assertThrows(CommandRefusedException.class, () -> command(route)).code();
  }

  private JsonNode call(String method, String route) throws IOException {
    try (Socket socket =
        NodeConnector.of(Cookie.of(variables), variables)
            .with(ClusterTls.open(DistributionTls.ofTool(NodeEnvironment.load(variables))))
            .connect(name, PATIENCE_MS)) {
      socket.setSoTimeout(PATIENCE_MS);
      HttpApi.Response response =
          BlockingHttpClient.sendOn(socket, method, "/node/" + route, Map.of(), "");
      JsonNode body = JsonMappers.DEFAULT.readTree(response.body());
      if (!response.isSuccess()) {
        throw new CommandRefusedException(
            body.path("error").asText(), body.path("reason").asText());
      }
      return body;
    }
  }

  /** Returns a list of the cluster's status, with the names shortened and joined. */
  String cluster(String list) throws IOException {
    List<String> names = new ArrayList<>();
    get("cluster_status").path(list).forEach(name -> names.add(name.asText().split("@", -1)[0]));
    return String.join(" ", names);
  }

  void publish(String queue, String body) throws Exception {
    try (Connection connection = connect()) {
      Channel channel = declare(connection, queue);
      channel.confirmSelect();
      channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, body.getBytes(UTF_8));
      channel.waitForConfirmsOrDie(PATIENCE_MS);
    }
  }

  /** Returns the first message of a queue and leaves it there, or null if there is none. */
  @Nullable String peek(String queue) throws Exception {
    try (Connection connection = connect()) {
      GetResponse message = declare(connection, queue).basicGet(queue, false);
      return message == null ? null : new String(message.getBody(), UTF_8);
    }
  }

  private static Channel declare(Connection connection, String type) throws IOException {
    Channel channel = connection.createChannel();
    channel.queueDeclare(type, true, false, false, Map.of("x-queue-type", type));
    return channel;
  }

  Connection connect() throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    for (JsonNode listener : get("status").path("listeners")) {
      if (listener.path("protocol").asText().equals("amqp")) {
        factory.setPort(listener.path("port").asInt());
        factory.setAutomaticRecoveryEnabled(false);
        factory.setChannelRpcTimeout(PATIENCE_MS);
        return factory.newConnection();
      }
    }
    throw new AssertionError(name + " serves no AMQP");
  }

  /** Stops the node as a crash would, so its broker stays registered. */
  void kill() {
    requireNonNull(((EmbeddedStore) store()).broker()).markKilled();
    close();
  }

  @Override
  public void close() {
    if (node != null) {
      node.close();
      node = null;
    }
    assertNull(failure);
  }
}
