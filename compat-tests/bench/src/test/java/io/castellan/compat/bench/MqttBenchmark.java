package io.castellan.compat.bench;

import static java.util.Objects.requireNonNull;

import io.castellan.compat.amqp.AmqpNode;
import io.castellan.compat.amqp.Product;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Compares Castellan, RabbitMQ and Mosquitto under a {@link DeviceFleet}, in a table of its own.
 */
final class MqttBenchmark {
  private static final int DEVICES = 150 * ScaleBenchmark.PERCENT;
  private static final int FAN_OUT = 100;

  /** The first round is a warm-up also for the servers that have no JIT compiler threads. */
  private static final int MIN_ROUNDS = 4;

  private static final Duration CONNECT_LIMIT =
      Duration.ofSeconds(Integer.getInteger("castellan.bench.mqtt.seconds", 60));
  private static final Duration RECONNECT_LIMIT = CONNECT_LIMIT.multipliedBy(2).dividedBy(3);
  private static final Duration REST = Duration.ofMillis(100L * ScaleBenchmark.PERCENT);

  /** The files that a server may have open when the devices return, under a limit of 20,000. */
  private static final int SPARE_FILES = 4_000;

  private static final double MIB = 1 << 20;
  private static final String ROW = "%-48s %14s %14s %14s %8s%n";

  /** Mosquitto is first, so that the load generator is warm for the two that have a ratio. */
  private enum Server {
    MOSQUITTO,
    CASTELLAN,
    RABBITMQ
  }

  private record Figure(double value, boolean isLowerBound) {
    static final Figure NONE = new Figure(Double.NaN, false);

    double exact() {
      return isLowerBound ? Double.NaN : value;
    }

    @Override
    public String toString() {
      String prefix = isLowerBound ? "more than " : "";
      String number = BenchmarkResult.formatValue(value).replaceFirst("[.]0+$", "");
      return Double.isNaN(value) ? "-" : prefix + number;
    }
  }

  private final Server server;
  private final TestServer process;
  private final DeviceFleet fleet;
  private final BiConsumer<String, Figure> figures;

  private MqttBenchmark(
      Server server, TestServer process, DeviceFleet fleet, BiConsumer<String, Figure> figures) {
    this.server = server;
    this.process = process;
    this.fleet = fleet;
    this.figures = figures;
  }

  /** Goes on after a server has failed, and throws once the table is printed. */
  static void measure(BenchmarkRun run) {
    Map<String, Map<Server, Figure>> table = new LinkedHashMap<>();
    List<String> failures = new ArrayList<>();
    boolean all = run.options().servers().size() > 1;
    for (Server server : all ? List.of(Server.values()) : List.of(Server.CASTELLAN)) {
      for (boolean clean : List.of(true, false)) {
        String prefix = clean ? "Clean, " : "Persistent, ";
        String name = BenchmarkOptions.lowerCase(server) + ": " + prefix;
        try {
          measure(
              server,
              clean,
              (label, figure) -> {
                System.err.println(name + label + ": " + figure);
                table
                    .computeIfAbsent(prefix + label, row -> new EnumMap<>(Server.class))
                    .put(server, figure);
              });
        } catch (IOException | RuntimeException e) {
          System.err.println(name + e);
          failures.add(name + e);
        }
      }
    }
    print(table);
    if (!failures.isEmpty()) {
      throw new IllegalStateException("The table is incomplete:\n" + String.join("\n", failures));
    }
  }

  private static void measure(Server server, boolean clean, BiConsumer<String, Figure> figures)
      throws IOException {
    int port = FreePorts.free();
    Consumer<TestServer> load =
        process -> {
          try (DeviceFleet fleet = new DeviceFleet(port, clean, clean ? FAN_OUT : 1)) {
            new MqttBenchmark(server, process, fleet, figures).run(clean);
            process.checkLog();
          } finally {
            process.kill(); // A clean stop of many queues takes long, and is not measured.
          }
        };
    try (TempServerDirectories workspace = new TempServerDirectories("bench-mqtt")) {
      Path directory = workspace.directory("node");
      if (server == Server.MOSQUITTO) {
        load.accept(startMosquitto(directory, port));
      } else {
        try (AmqpNode node = startNode(Product.valueOf(server.name()), directory, port)) {
          load.accept(node.process());
        }
      }
    }
  }

  private static AmqpNode startNode(Product product, Path directory, int port) throws IOException {
    List<String> config =
        new ArrayList<>(List.of("mqtt.listeners.tcp.default = 127.0.0.1:" + port));
    if (product == Product.RABBITMQ) {
      // With a short accept queue, a reconnect would measure TCP's retransmission timer.
      config.add("mqtt.tcp_listen_options.backlog = 4096");
      config.add("mqtt.tcp_listen_options.nodelay = true");
    }
    return AmqpNode.start(product, directory, List.of("rabbitmq_mqtt"), config);
  }

  private static TestServer startMosquitto(Path directory, int port) throws IOException {
    Path config =
        Files.write(
            directory.resolve("mosquitto.conf"),
            List.of(
                "listener " + port + " 127.0.0.1",
                "allow_anonymous true",
                "set_tcp_nodelay true",
                "max_queued_messages 0"));
    return TestServer.start(
        "mosquitto",
        List.of("mosquitto", "-c", config.toString()),
        directory,
        Map.of(),
        () -> {
          try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
          }
        },
        Duration.ofSeconds(30));
  }

  private static void print(Map<String, Map<Server, Figure>> table) {
    System.out.printf(ROW, "MQTT sessions", "Mosquitto", "RabbitMQ", "Castellan", "ratio");
    table.forEach((label, row) -> {
      Figure rabbit = row.getOrDefault(Server.RABBITMQ, Figure.NONE);
      Figure castellan = row.getOrDefault(Server.CASTELLAN, Figure.NONE);
      double ratio = castellan.exact() / rabbit.exact();
      System.out.printf(
          ROW,
          label,
          row.getOrDefault(Server.MOSQUITTO, Figure.NONE),
          rabbit,
          castellan,
          Double.isFinite(ratio) ? String.format(Locale.ROOT, "%.2f", ratio) : "-");
    });
  }

  private void run(boolean clean) {
    long startNanos = System.nanoTime();
    fleet.grow(DEVICES, CONNECT_LIMIT);
    reportTotal("connect and subscribe, s", secondsSince(startNanos));
    report("devices", fleet.size());
    if (clean) {
      measureMessages("fan-in", fleet::fanIn);
      measureMessages("fan-out", fleet::fanOut);
      BenchmarkMain.sleep(REST);
      double cpuBefore = cpuSeconds();
      BenchmarkMain.sleep(REST);
      reportTotal("idle CPU, ms/s", (cpuSeconds() - cpuBefore) * 1e6 / REST.toMillis());
    }
    reportTotal("resident memory, MiB", process.usage().residentBytes() / MIB);
    measureReconnect();
    report("failed attempts to connect", fleet.retries());
    // This comes last, because its full collection resizes the heap.
    if (server == Server.CASTELLAN) {
      reportTotal("live heap, MiB", LiveHeapMeter.bytes(process) / MIB);
    }
  }

  private void measureMessages(String shape, Runnable round) {
    List<Double> rates = new ArrayList<>();
    WarmUp rounds =
        WarmUp.of(
            shape,
            List.of(process),
            MIN_ROUNDS,
            () -> {
              long startNanos = System.nanoTime();
              round.run();
              rates.add(fleet.size() / secondsSince(startNanos));
            });
    report(shape + ", CPU µs/delivery", rounds.steadySeconds() * 1e6 / fleet.size());
    report(shape + ", deliveries/s", WarmUp.steadyMedian(rates));
    report(shape + ", warm-up CPU s", rounds.extraSeconds());
  }

  private void measureReconnect() {
    double cpuBefore = cpuSeconds();
    long startNanos = System.nanoTime();
    long endNanos = startNanos + RECONNECT_LIMIT.toNanos();
    fleet.disconnect();
    File files = new File("/proc/" + process.pid() + "/fd");
    while (requireNonNull(files.list()).length > SPARE_FILES && System.nanoTime() < endNanos) {
      BenchmarkMain.sleep(Duration.ofMillis(100));
    }
    String label = "reconnect all at once, s";
    if (!fleet.reconnect(Duration.ofNanos(endNanos - System.nanoTime()))) {
      figures.accept(label, new Figure(RECONNECT_LIMIT.toMillis() / 1e3, true));
      return;
    }
    reportTotal(label, secondsSince(startNanos));
    reportTotal("reconnect, CPU s", cpuSeconds() - cpuBefore);
    fleet.fanOut(); // Proves that every subscription works.
  }

  private void report(String label, double value) {
    figures.accept(label, new Figure(value, false));
  }

  /** Reports a figure that would be higher if the server had taken more of the devices in time. */
  private void reportTotal(String label, double value) {
    figures.accept(label, new Figure(value, fleet.size() < DEVICES));
  }

  private double cpuSeconds() {
    return BenchmarkTarget.seconds(process.usage().cpu());
  }

  private static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }
}
