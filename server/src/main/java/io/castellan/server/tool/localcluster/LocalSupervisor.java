package io.castellan.server.tool.localcluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.tool.localcluster.LocalLayout.Port;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Runs the servers of a local cluster as child processes. Only {@link #stop} is thread-safe. */
public final class LocalSupervisor {
  /** The prefix with which the script hides JAVA_TOOL_OPTIONS and the like from this JVM. */
  private static final String HIDDEN_VARIABLE = "CASTELLAN_NODE_OPTS_";

  private static final int TAIL_BYTES = 8192;

  private final LocalLayout layout;
  private final List<String> javaCommand;
  private final String bin;
  private final Terminal terminal;
  private final Map<Integer, Process> servers = new ConcurrentSkipListMap<>();
  private final CountDownLatch stopped = new CountDownLatch(1);

  /**
   * Creates a supervisor that keeps the data below the working directory.
   *
   * @param javaCommand a server's command, up to its jar or main class
   * @param bin the directory of the scripts that the hints name
   */
  public LocalSupervisor(
      LocalLayout layout, List<String> javaCommand, String bin, Terminal terminal) {
    this.layout = layout;
    this.javaCommand = javaCommand;
    this.bin = bin.matches("[\\w/.+:=@-]+") ? bin : "'" + bin.replace("'", "'\\''") + "'";
    this.terminal = terminal;
  }

  /**
   * Starts the servers, and returns when {@link #stop} is called.
   *
   * @throws IOException if one does not start, or all have ended. The caller stops the rest
   */
  public void run() throws IOException, InterruptedException {
    for (int id : layout.ids()) {
      requireFreePorts(id);
    }
    for (int id : layout.ids()) {
      new LocalNodeFiles(layout, id).write();
    }
    for (int id : layout.ids()) {
      start(id);
    }
    if (awaitInSync()) {
      printHints();
      watch();
    }
  }

  /** Prints one JVM option and then the arguments, with which the script runs one server again. */
  public void printCommand(int id) throws IOException {
    requireFreePorts(id);
    if (!Files.exists(layout.file(id, layout.brokers() ? "server.properties" : "zoo.cfg"))) {
      throw new ConfigException(
          directory() + " has no server " + id + " yet. First run: " + again());
    }
    terminal.print(consoleOption(id) + " " + String.join(" ", arguments(id)));
  }

  /** Sends SIGTERM to the servers and waits for them. None is started afterwards. */
  public synchronized void stop() {
    stopped.countDown();
    servers.values().forEach(Process::destroy);
    servers.values().forEach(server -> server.onExit().join());
  }

  /** The other servers would join whatever has the port. */
  private void requireFreePorts(int id) throws IOException {
    for (Port port : layout.requiredPorts()) {
      if (isInUse(port, id)) {
        throw new IOException(
            "port %s, which server %s needs, is in use. Stop the process that uses it, or choose other ports with --port-offset"
                .formatted(layout.port(port, id), id));
      }
    }
  }

  private boolean isInUse(Port port, int id) {
    try (var socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), layout.port(port, id)), 1000);
      return true;
    } catch (IOException refused) {
      return false;
    }
  }

  private synchronized void start(int id) throws IOException {
    if (stopped.getCount() == 0) {
      return;
    }
    Files.deleteIfExists(layout.file(id, "ready"));
    List<String> command = new ArrayList<>(javaCommand);
    // After the user's options, which in the image name one ready file for all.
    command.addAll(
        Math.max(command.lastIndexOf("-jar"), command.lastIndexOf("-cp")),
        List.of(
            consoleOption(id),
            "-Dcastellan.log.file=" + layout.file(id, "castellan.log"),
            "-Dcastellan.readyFile=" + layout.file(id, "ready"),
            "-Dcastellan.statusFile=" + layout.file(id, "ready.status")));
    command.addAll(arguments(id));
    var builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(layout.file(id, "castellan.out").toFile());
    for (String name : System.getenv().keySet()) {
      if (name.startsWith(HIDDEN_VARIABLE)) {
        builder
            .environment()
            .put(name.substring(HIDDEN_VARIABLE.length()), builder.environment().remove(name));
      }
    }
    String description = describe(id);
    Process server = builder.start();
    servers.put(id, server);
    terminal.notice("server " + id + ": pid " + server.pid() + ", " + description);
  }

  private String consoleOption(int id) {
    return "-Dcastellan.console.default.listener=" + layout.address(Port.CONSOLE, id);
  }

  private List<String> arguments(int id) {
    List<String> arguments = new ArrayList<>(List.of("run"));
    if (!layout.kraft()) {
      arguments.addAll(List.of("--zoo-cfg", layout.file(id, "zoo.cfg").toString()));
    }
    if (layout.brokers()) {
      arguments.addAll(
          List.of("--server-properties", layout.file(id, "server.properties").toString()));
    }
    return arguments;
  }

  private String describe(int id) {
    return (layout.kraft()
            ? "controller on " + layout.address(Port.CONTROLLER, id)
            : "ZooKeeper on " + layout.address(Port.ZOOKEEPER, id))
        + (layout.brokers() ? ", broker on " + layout.address(Port.BROKER, id) : "")
        + (layout.amqp() ? ", AMQP on " + layout.address(Port.AMQP, id) : "")
        + (layout.mqtt() ? describe(Port.MQTT, Port.WEB_MQTT, id) : "")
        + (layout.stomp() ? describe(Port.STOMP, Port.WEB_STOMP, id) : "")
        + (layout.registry() ? ", schema registry on " + layout.address(Port.REGISTRY, id) : "")
        + (isInUse(Port.CONSOLE, id)
            ? ", no console, because port " + layout.port(Port.CONSOLE, id) + " is in use"
            : ", console http://" + layout.address(Port.CONSOLE, id) + "/")
        + ", log "
        + layout.file(id, "castellan.log").toAbsolutePath();
  }

  private String describe(Port tcp, Port web, int id) {
    return ", %s on %s (WebSocket %s)"
        .formatted(tcp, layout.address(tcp, id), layout.port(web, id));
  }

  /** Waits until every server has a quorum and is in sync. Returns false if stopped before. */
  private boolean awaitInSync() throws IOException, InterruptedException {
    Map<Integer, Process> waiting = new ConcurrentSkipListMap<>(servers);
    while (!stopped.await(100, TimeUnit.MILLISECONDS)) {
      for (var server : List.copyOf(waiting.entrySet())) {
        int id = server.getKey();
        if (Files.exists(layout.file(id, "ready"))
            && tail(layout.file(id, "ready.status")).startsWith("in sync")) {
          waiting.remove(id);
        } else if (!server.getValue().isAlive()) {
          List<String> lines = tail(layout.file(id, "castellan.out")).lines().toList();
          lines.stream().skip(Math.max(0, lines.size() - 5)).forEach(terminal.err()::println);
          throw new IOException(
              "server %s failed to start, so the others were stopped. See its logs in %s"
                  .formatted(id, layout.file(id, "").toAbsolutePath()));
        }
      }
      if (waiting.isEmpty()) {
        return true;
      }
    }
    return false;
  }

  private static String tail(Path path) throws IOException {
    try (var file = new RandomAccessFile(path.toFile(), "r")) {
      byte[] bytes = new byte[TAIL_BYTES];
      file.seek(Math.max(0, file.length() - TAIL_BYTES));
      return new String(bytes, 0, Math.max(0, file.read(bytes)), UTF_8);
    }
  }

  private void printHints() {
    terminal.notice(
        "all servers are ready, with data in " + directory() + ". Press Ctrl-C to stop them");
    if (layout.kraft()) {
      terminal.notice(
          "show the quorum: %s/kafka-metadata-quorum.sh --bootstrap-controller %s describe --status"
              .formatted(bin, layout.address(Port.CONTROLLER, 1)));
    } else {
      terminal.notice("connect to ZooKeeper: " + bin + "/zkCli.sh -server " + layout.quorum());
    }
    if (layout.brokers()) {
      String target = " --bootstrap-server " + layout.address(Port.BROKER, 1);
      terminal.notice("check the cluster: " + bin + "/castellan health" + target);
      terminal.notice(
          "create a topic: " + bin + "/castellan topic create greetings --partitions 3" + target);
    }
    if (layout.amqp()) {
      terminal.notice(
          "manage AMQP: http://%s/, or %s/rabbitmqctl -n %s cluster_status"
              .formatted(layout.address(Port.MANAGEMENT, 1), bin, layout.amqpNode(1)));
    }
  }

  private void watch() throws IOException, InterruptedException {
    while (!stopped.await(1, TimeUnit.SECONDS)) {
      servers.forEach((id, server) -> {
        if (!server.isAlive()) {
          servers.remove(id);
          terminal.notice(
              "server %s (pid %s) has stopped. To start it again, run this in another terminal: %s --node %s"
                  .formatted(id, server.pid(), again(), id));
        }
      });
      if (servers.isEmpty()) {
        throw new IOException(
            "all servers that this command started have stopped. See their logs in " + directory());
      }
    }
  }

  private Path directory() {
    return layout.directory().toAbsolutePath();
  }

  private String again() {
    return bin + "/castellan run " + layout.options();
  }
}
