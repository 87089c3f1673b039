package io.castellan.compat.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.rabbitmq.client.ConnectionFactory;
import io.castellan.compat.harness.BinScriptsFixture;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.server.amqp.ctl.CliTool;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A Castellan or RabbitMQ node on 127.0.0.1, with the management API and the user guest. Both get
 * the same files and variables.
 */
public final class AmqpNode implements AutoCloseable {
  public static final int TIMEOUT_MS = (int) Await.scaledTimeout(30).toMillis();

  private final Product product;
  private final Map<String, Integer> ports;
  private final Map<String, String> environment = new HashMap<>();

  /** The server, then its helpers. Empty if the tests did not start the server. */
  private final List<TestServer> processes = new ArrayList<>();

  private boolean sharesPortMapper;

  /** A response of the management API. */
  public record Response(int status, String body) {}

  private AmqpNode(Product product, Map<String, Integer> ports) {
    this.product = product;
    this.ports = Map.copyOf(ports);
  }

  /**
   * Starts a node of the caller's own. Most tests use {@link Product#shared()} instead.
   *
   * @param plugins the plugins to enable besides rabbitmq_management. Each {@link ProtocolPlugin}
   *     among them gets a free port; name both MQTT and WEB_MQTT, as the latter implies the former.
   * @param config further lines of rabbitmq.conf
   */
  public static AmqpNode start(
      Product product, Path directory, List<String> plugins, List<String> config)
      throws IOException {
    return start(product, directory, plugins, config, Map.of());
  }

  /** Also names the ports that the config opens, such as {@code mqtt/tls}. */
  public static AmqpNode start(
      Product product,
      Path directory,
      List<String> plugins,
      List<String> config,
      Map<String, Integer> otherPorts)
      throws IOException {
    product.assumeAvailable();
    Map<String, Integer> ports = new HashMap<>(otherPorts);
    ports.putAll(freePorts(plugins));
    AmqpNode node = new AmqpNode(product, ports);
    node.configure(directory, plugins, config);
    return node.launchOrKill(directory);
  }

  private static Map<String, Integer> freePorts(List<String> plugins) {
    Map<String, Integer> ports = new HashMap<>();
    ports.put("amqp", FreePorts.free());
    ports.put("http", FreePorts.free());
    for (ProtocolPlugin plugin : ProtocolPlugin.values()) {
      if (plugins.contains(plugin.pluginName())) {
        ports.put(plugin.toString(), FreePorts.free());
      }
    }
    return ports;
  }

  private Stream<ProtocolPlugin> protocols() {
    return Stream.of(ProtocolPlugin.values())
        .filter(plugin -> ports.containsKey(plugin.toString()));
  }

  /**
   * Starts a node with the same protocols that joins this one's cluster. Close it before this one.
   */
  public AmqpNode startPeer(String name, Path directory) throws IOException {
    List<String> plugins = protocols().map(ProtocolPlugin::pluginName).toList();
    AmqpNode peer = new AmqpNode(product, freePorts(plugins));
    String peerName = name + "@localhost";
    peer.configure(
        directory,
        plugins,
        List.of(
            "cluster_formation.classic_config.nodes.1 = " + environment.get("RABBITMQ_NODENAME"),
            "cluster_formation.classic_config.nodes.2 = " + peerName));
    peer.sharesPortMapper = true;
    peer.environment.put("RABBITMQ_NODENAME", peerName);
    for (String shared : List.of("CASTELLAN_NODE_REGISTRY", "ERL_EPMD_PORT")) {
      peer.environment.compute(shared, (key, own) -> environment.get(key));
    }
    Files.copy(
        Path.of(environment.getOrDefault("HOME", ""), ".erlang.cookie"),
        directory.resolve(".erlang.cookie"),
        StandardCopyOption.COPY_ATTRIBUTES);
    return peer.launchOrKill(directory);
  }

  private AmqpNode launchOrKill(Path directory) throws IOException {
    try {
      launch(directory);
    } catch (IOException | RuntimeException e) {
      processes.forEach(TestServer::kill);
      throw e;
    }
    return this;
  }

  public static AmqpNode running(Product product, int amqpPort, int httpPort) {
    return new AmqpNode(product, Map.of("amqp", amqpPort, "http", httpPort));
  }

  public Product product() {
    return product;
  }

  public int amqpPort() {
    return port("amqp");
  }

  public int httpPort() {
    return port("http");
  }

  /** Returns the port of a shared node's TLS listener; see {@link TestCertificates}. */
  public int tlsPort() {
    return port("tls");
  }

  /** Returns the port of a plug-in's TLS listener on a shared node. */
  public int tlsPort(ProtocolPlugin plugin) {
    return port(plugin + "/tls");
  }

  /** Returns the port of a shared node's Prometheus endpoint. */
  public int prometheusPort() {
    return port("prometheus");
  }

  /** Skips the calling test if the server was not started, and so not configured, by the tests. */
  public void assumeOwned() {
    assumeTrue(!processes.isEmpty(), "The tests did not start this server");
  }

  /** Returns the server's process. */
  public TestServer process() {
    assumeOwned();
    return processes.get(0);
  }

  /** Returns the variables with which the server was started, and with which its tools find it. */
  public Map<String, String> environment() {
    assumeOwned();
    return Map.copyOf(environment);
  }

  /** Returns a factory for guest in the default vhost, without automatic recovery. */
  public ConnectionFactory factory() {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(amqpPort());
    factory.setAutomaticRecoveryEnabled(false);
    factory.setHandshakeTimeout(2 * TIMEOUT_MS);
    factory.setChannelRpcTimeout(TIMEOUT_MS);
    return factory;
  }

  /**
   * Sends a request to the management API as guest.
   *
   * @param path the encoded path after {@code /api/}
   * @param json the body, or the empty string
   */
  public Response http(String method, String path, String json) throws IOException {
    URI uri = URI.create("http://127.0.0.1:" + httpPort() + "/api/" + path);
    HttpURLConnection request = (HttpURLConnection) uri.toURL().openConnection();
    request.setRequestMethod(method);
    request.setReadTimeout(TIMEOUT_MS);
    request.setRequestProperty("Accept", "*/*");
    request.setRequestProperty("Content-Type", "application/json");
    request.setRequestProperty(
        "Authorization",
        "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8)));
    if (!json.isEmpty()) {
      request.setDoOutput(true);
      try (OutputStream out = request.getOutputStream()) {
        out.write(json.getBytes(UTF_8));
      }
    }
    int status = request.getResponseCode();
    try (InputStream in = status < 400 ? request.getInputStream() : request.getErrorStream()) {
      return new Response(status, in == null ? "" : new String(in.readAllBytes(), UTF_8));
    }
  }

  /** Sends a PUT that must succeed. The JSON may have single quotes in place of double ones. */
  public void put(String path, String json) throws IOException {
    Response response = http("PUT", path, json.replace('\'', '"'));
    assertEquals(2, response.status() / 100, () -> "PUT " + path + ": " + response);
  }

  /** Sends a DELETE that must succeed. */
  public void delete(String path) throws IOException {
    assertEquals(new Response(204, ""), http("DELETE", path, ""), "DELETE " + path);
  }

  /** Runs one of this product's own tools, such as {@code rabbitmqctl}, against this node. */
  public CliToolResult tool(String program, String... arguments)
      throws IOException, InterruptedException {
    assumeOwned();
    Path bin =
        product == Product.CASTELLAN
            ? BinScriptsFixture.sharedBin()
            : RabbitInstallation.find().orElseThrow().bin();
    List<String> command = new ArrayList<>(List.of(bin.resolve(program).toString()));
    command.addAll(List.of(arguments));
    return run(command, environment);
  }

  /** Runs a tool as {@link #tool} does, but Castellan's in this JVM and without its script. */
  public CliToolResult command(String program, String... arguments)
      throws IOException, InterruptedException {
    if (product == Product.RABBITMQ) {
      return tool(program, arguments);
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    int exitCode =
        new CliTool(
                program,
                environment(),
                InputStream.nullInputStream(),
                new PrintStream(out, true, UTF_8),
                new PrintStream(err, true, UTF_8))
            .run(List.of(arguments));
    return new CliToolResult(exitCode, out.toString(UTF_8), err.toString(UTF_8), "");
  }

  /** Runs a program to its end, or kills it after two minutes. */
  public static CliToolResult run(List<String> command, Map<String, String> variables)
      throws IOException, InterruptedException {
    Path out = Files.createTempFile("castellan-amqp-", ".out");
    Path err = Files.createTempFile("castellan-amqp-", ".err");
    try {
      ProcessBuilder builder =
          new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(err.toFile());
      builder.environment().putAll(variables);
      Process process = builder.start();
      process.getOutputStream().close();
      boolean ended = process.waitFor(4L * TIMEOUT_MS, TimeUnit.MILLISECONDS);
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      int status = process.destroyForcibly().waitFor();
      return new CliToolResult(
          ended ? status : CliToolResult.HUNG, Files.readString(out), Files.readString(err), "");
    } finally {
      Files.delete(out);
      Files.delete(err);
    }
  }

  /** Kills the server with SIGKILL, and starts it again on its data and ports. */
  public void killAndRestart() throws IOException {
    processes.forEach(TestServer::kill);
    startAgain();
  }

  /** Starts a node that has been closed, on its data and ports. */
  public void startAgain() throws IOException {
    processes.clear();
    launch(Path.of(environment.getOrDefault("HOME", "")));
  }

  /** Stops the node. Fails if it is Castellan and has logged an error. */
  @Override
  public void close() {
    try {
      processes.stream().limit(1).forEach(TestServer::close);
    } finally {
      processes.stream().skip(1).forEach(TestServer::kill);
    }
  }

  @Override
  public String toString() {
    return product.toString();
  }

  List<TestServer> processes() {
    return List.copyOf(processes);
  }

  /** Returns the port of a plug-in's listener without TLS. */
  public int port(ProtocolPlugin plugin) {
    return port(plugin.toString());
  }

  private int port(String listener) {
    assumeTrue(ports.containsKey(listener), "This server has no " + listener + " listener");
    return ports.getOrDefault(listener, 0);
  }

  private void configure(Path directory, List<String> plugins, List<String> config)
      throws IOException {
    List<String> lines = new ArrayList<>();
    lines.add("listeners.tcp.default = 127.0.0.1:" + amqpPort());
    lines.add("management.tcp.ip = 127.0.0.1");
    lines.add("management.tcp.port = " + httpPort());
    protocols().forEach(plugin -> lines.addAll(plugin.listener(port(plugin))));
    lines.addAll(config);
    Path configFile = Files.write(directory.resolve("rabbitmq.conf"), lines);
    List<String> enabled = new ArrayList<>(List.of("rabbitmq_management"));
    enabled.addAll(plugins);
    Path pluginsFile =
        Files.writeString(
            directory.resolve("enabled_plugins"), "[" + String.join(",", enabled) + "].\n");

    environment.put("HOME", directory.toString());
    // The other test JVM has a node of the same name.
    environment.put("CASTELLAN_NODE_REGISTRY", directory.resolve("registry").toString());
    environment.put("RABBITMQ_NODENAME", "rabbit@localhost");
    environment.put("RABBITMQ_DIST_PORT", Integer.toString(FreePorts.free()));
    environment.put("RABBITMQ_CONFIG_FILE", configFile.toString());
    environment.put("RABBITMQ_CONFIG_FILES", directory.resolve("conf.d").toString());
    environment.put(
        "RABBITMQ_ADVANCED_CONFIG_FILE", directory.resolve("advanced.config").toString());
    environment.put("RABBITMQ_ENABLED_PLUGINS_FILE", pluginsFile.toString());
    environment.put("RABBITMQ_MNESIA_BASE", directory.resolve("data").toString());
    environment.put("RABBITMQ_LOG_BASE", directory.resolve("log").toString());
    environment.put("RABBITMQ_LOGS", "-");
  }

  private void launch(Path directory) throws IOException {
    Path log = directory.resolve("server.log");
    int earlier = (int) log.toFile().length();
    ReadinessProbe ready =
        () -> {
          byte[] output = Files.readAllBytes(log);
          return new String(output, earlier, output.length - earlier, UTF_8)
              .contains("Server startup complete");
        };
    if (product == Product.CASTELLAN) {
      processes.add(CastellanLauncher.rabbitMqServer(directory, environment, ready));
    } else {
      RabbitInstallation rabbit = RabbitInstallation.find().orElseThrow();
      rabbit.environment(directory).forEach(environment::putIfAbsent);
      if (!sharesPortMapper) {
        processes.add(rabbit.startPortMapper(directory, environment));
      }
      processes.add(0, rabbit.start("rabbitmq-server", directory, environment, ready));
    }
  }
}
