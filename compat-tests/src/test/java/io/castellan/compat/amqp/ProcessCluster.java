package io.castellan.compat.amqp;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.util.Objects.requireNonNull;

import io.castellan.compat.deployment.ExternalCommand;
import io.castellan.compat.deployment.SimulatedContainerNetwork;
import io.castellan.compat.harness.BinScriptsFixture;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ServerLogErrorScanner;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Three processes of {@code bin/rabbitmq-server} behind HAProxy. For root, each has a network
 * namespace and the default ports, as on a host of its own. Otherwise they share this host.
 */
final class ProcessCluster implements AutoCloseable {
  static final Path HAPROXY = Path.of("/usr/sbin/haproxy");
  static final Duration PATIENCE = Duration.ofMinutes(2);

  private final BinScriptsFixture scripts;
  private final @Nullable SimulatedContainerNetwork network;
  private final List<Host> hosts = new ArrayList<>();
  private final TestServer proxy;

  /** One node and its machine. */
  final class Host {
    final String node;
    final Path home;

    /** The proxy's port that prefers this node, and falls back to the others. */
    final int amqpFront = FreePorts.free();

    /** The proxy's port for this node's management API. */
    final int httpFront = FreePorts.free();

    /** Each plug-in's port on the proxy, which falls back as {@link #amqpFront} does. */
    private final Map<ProtocolPlugin, Integer> fronts = new EnumMap<>(ProtocolPlugin.class);

    private final Map<ProtocolPlugin, Integer> ports = new EnumMap<>(ProtocolPlugin.class);
    private final int amqpPort = network == null ? FreePorts.free() : 5672;
    private final int httpPort = network == null ? FreePorts.free() : 15672;
    private final @Nullable String namespace;
    private final Map<String, String> variables = new HashMap<>();
    private @Nullable TestServer process;

    private Host(Path root, String name) throws IOException {
      home = Files.createDirectories(root.resolve(name));
      variables.put("HOME", home.toString());
      variables.put("SYS_PREFIX", home.toString());
      variables.put("CASTELLAN_OPTS", String.join(" ", JavaCommandBuilder.LIGHTWEIGHT_OPTIONS));
      if (network == null) {
        namespace = null;
        node = name + "@127.0.0.1";
        variables.put("CASTELLAN_NODE_REGISTRY", root.resolve("registry").toString());
        variables.put("RABBITMQ_DIST_PORT", Integer.toString(FreePorts.free()));
        Files.write(
            Files.createDirectories(home.resolve("etc/rabbitmq")).resolve("rabbitmq.conf"),
            List.of(
                "listeners.tcp.default = 127.0.0.1:" + amqpPort,
                "distribution.listener.interface = 127.0.0.1",
                "management.tcp.ip = 127.0.0.1",
                "management.tcp.port = " + httpPort));
      } else {
        namespace = network.attach(List.of(name));
        node = "rabbit@" + network.address(name);
        variables.put("CASTELLAN_NODE_REGISTRY", home.resolve("registry").toString());
      }
      variables.put("RABBITMQ_NODENAME", node);
    }

    private void enable(List<ProtocolPlugin> plugins) throws IOException {
      Path etc = Files.createDirectories(home.resolve("etc/rabbitmq"));
      for (ProtocolPlugin plugin : plugins) {
        int port = FreePorts.free();
        ports.put(plugin, port);
        fronts.put(plugin, FreePorts.free());
        Files.write(etc.resolve("rabbitmq.conf"), plugin.listener(port), CREATE, APPEND);
      }
      Files.writeString(
          etc.resolve("enabled_plugins"),
          plugins.stream().map(ProtocolPlugin::pluginName).toList() + ".\n");
    }

    int front(ProtocolPlugin plugin) {
      return requireNonNull(fronts.get(plugin));
    }

    private List<String> command(String script, String... arguments) {
      List<String> words = new ArrayList<>();
      if (namespace != null) {
        words.addAll(List.of("ip", "netns", "exec", namespace));
      }
      words.add("env");
      variables.forEach((name, value) -> words.add(name + "=" + value));
      words.addAll(scripts.command(script, arguments));
      return words;
    }

    ExternalCommand tool(String script, String... arguments) {
      return ExternalCommand.of().with(command(script, arguments));
    }

    String ctl(String... arguments) {
      return tool("rabbitmqctl", arguments).output();
    }

    void launch() {
      process =
          TestServer.start(node, command("rabbitmq-server"), home, Map.of(), () -> true, PATIENCE);
    }

    void awaitStart() {
      Await.until(
          node + " to start",
          PATIENCE,
          () -> !process().isAlive() || output().contains("Server startup complete"));
      if (!process().isAlive()) {
        throw new AssertionError(node + " has ended:\n" + output());
      }
    }

    TestServer process() {
      return requireNonNull(process);
    }

    String output() {
      return process().output();
    }

    /** Fails if the node has logged an error, other than about a stranger's cookie. */
    void checkLog() {
      ServerLogErrorScanner.of("whose cookie is not").check(node, output());
    }

    /** Cuts the node off from its peers. Without a network of its own, it is frozen instead. */
    void setPartitioned(boolean partitioned) {
      if (network != null) {
        network.setPartitioned(requireNonNull(namespace), partitioned);
      } else if (partitioned) {
        process().pause();
      } else {
        process().resume();
      }
    }

    private String backend(int port) {
      return "server %s 127.0.0.1:%d%s"
          .formatted(home.getFileName(), port, namespace == null ? "" : " namespace " + namespace);
    }
  }

  ProcessCluster(Path root, ProtocolPlugin... plugins) throws IOException {
    scripts = BinScriptsFixture.create(Files.createDirectories(root.resolve("castellan")));
    boolean mayIsolate =
        ExternalCommand.of("unshare", "-nm", "ip", "link", "add", "type", "veth").succeeds();
    network = mayIsolate ? new SimulatedContainerNetwork(root) : null;
    for (String name : List.of("first", "second", "third")) {
      Host host = new Host(root, name);
      if (plugins.length > 0) {
        host.enable(List.of(plugins));
      }
      hosts.add(host);
    }
    proxy = startProxy(Files.createDirectories(root.resolve("haproxy")));
  }

  private TestServer startProxy(Path directory) throws IOException {
    List<String> lines = new ArrayList<>();
    lines.add("global\nmaxconn 256");
    lines.add("defaults\nmode tcp\noption redispatch 1\ntimeout connect 5s");
    lines.add("timeout client 1h\ntimeout server 1h");
    for (Host host : hosts) {
      lines.addAll(preferring(host, host.amqpFront, target -> target.amqpPort));
      host.fronts.forEach((plugin, front) ->
          lines.addAll(
              preferring(host, front, target -> requireNonNull(target.ports.get(plugin)))));
      lines.add("listen http-%1$d\nbind 127.0.0.1:%1$d\nretries 0".formatted(host.httpFront));
      lines.add(host.backend(host.httpPort));
    }
    Path config = Files.write(directory.resolve("haproxy.cfg"), lines);
    return TestServer.start(
        "haproxy",
        List.of(HAPROXY.toString(), "-db", "-f", config.toString()),
        directory,
        Map.of(),
        () -> {
          new Socket(InetAddress.getLoopbackAddress(), hosts.get(hosts.size() - 1).httpFront)
              .close();
          return true;
        },
        PATIENCE);
  }

  private List<String> preferring(Host host, int front, ToIntFunction<Host> port) {
    List<String> lines = new ArrayList<>();
    lines.add("listen clients-%1$d\nbind 127.0.0.1:%1$d".formatted(front));
    for (Host target : hosts) {
      String role = target.equals(host) ? "" : " backup";
      lines.add(target.backend(port.applyAsInt(target)) + " check inter 200 fall 1 rise 1" + role);
    }
    return lines;
  }

  List<Host> hosts() {
    return hosts;
  }

  void startAll() {
    hosts.forEach(Host::launch);
    hosts.forEach(Host::awaitStart);
  }

  @Override
  public void close() {
    hosts.stream().filter(host -> host.process != null).forEach(host -> host.process().kill());
    proxy.kill();
    if (network != null) {
      network.close();
    }
  }
}
