package io.castellan.compat.bench;

import io.castellan.compat.amqp.AmqpNode;
import io.castellan.compat.amqp.Product;
import io.castellan.compat.bench.QueueLoad.Shape;
import io.castellan.compat.deployment.ExternalCommand;
import io.castellan.compat.harness.PerfTest;
import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Compares Castellan with RabbitMQ, both with the management plug-in. PerfTest or a {@link
 * QueueLoad} sends 1 KiB messages to consumers that acknowledge them.
 */
final class AmqpBenchmark {
  private static final Duration SETTLE = Duration.ofSeconds(5);
  private static final Pattern RATE = Pattern.compile("receiving rate avg: (\\d+) msg/s");
  private static final Pattern THREE_ONLINE = Pattern.compile("\"online\":\\[(\"[^\"]+\",?){3}]");

  /** With the kernel's default buffers, PerfTest's connections stall on loopback. */
  private static final String COMMON =
      "--size 1024 --qos 500 --multi-ack-every 50 --tcp-send-buffer-size 4194304 --tcp-receive-buffer-size 4194304";

  private static final int PERF_TEST_MESSAGES = 100_000;

  /** One run of PerfTest. */
  private record Load(String name, String options) {}

  private static final List<Load> ONE_QUEUE =
      List.of(
          new Load("transient", "--queue transient --auto-delete true"),
          new Load(
              "classic", "--queue classic --confirm 500 --auto-delete false --flag persistent"),
          new Load("quorum", "--queue quorum --quorum-queue --confirm 500"));

  private static final List<Shape> SHAPES =
      List.of(
          new Shape("one confirm at a time", "quorum", 1, false, 1, 3_000),
          new Shape("fanout to 100", "classic", 100, true, 100, 500),
          new Shape("1,000 queues", "classic", 1_000, false, 500, 30_000));

  private static final Shape REPLICATED = new Shape("three nodes", "quorum", 1, false, 500, 40_000);

  /** Measures one product, and adds its figures under their labels. */
  interface Scenario {
    void run(AmqpNode node, TempServerDirectories workspace, Map<String, Double> figures)
        throws Exception;
  }

  private AmqpBenchmark() {}

  /** Measures the start, memory, and one publisher and consumer on each type of queue. */
  static void measureOneQueue(BenchmarkRun run) {
    compare(
        run,
        (node, workspace, figures) -> {
          TestServer server = node.process();
          figures.put("AMQP start, s", server.startTime().toMillis() / 1e3);
          BenchmarkMain.sleep(SETTLE);
          figures.put(
              "AMQP resident memory at rest, MiB",
              server.usage().residentBytes() / (double) (1 << 20));
          ONE_QUEUE.forEach(load ->
              measure(
                  List.of(node),
                  load.name,
                  PERF_TEST_MESSAGES,
                  () -> perfTest(node, load),
                  figures));
        });
  }

  static void measureShapes(BenchmarkRun run) {
    compare(
        run,
        (node, workspace, figures) -> {
          for (Shape shape : SHAPES) {
            measure(List.of(node), shape, figures);
          }
        });
  }

  static void measureCluster(BenchmarkRun run) {
    compare(
        run,
        (node, workspace, figures) -> {
          try (AmqpNode second = node.startPeer("second", workspace.directory("second"));
              AmqpNode third = node.startPeer("third", workspace.directory("third"))) {
            // Declared here, so that a round never runs with fewer replicas than the others.
            String path = "queues/%2F/" + REPLICATED.queue(0);
            node.put(path, "{'durable': true, 'arguments': {'x-queue-type': 'quorum'}}");
            Await.until(
                "three replicas",
                Duration.ofMinutes(2),
                () -> THREE_ONLINE.matcher(node.http("GET", path, "").body()).find());
            measure(List.of(node, second, third), REPLICATED, figures);
          }
        });
  }

  /** Runs a scenario on a new node of each product. */
  static void compare(BenchmarkRun run, Scenario scenario) {
    boolean both = run.options().servers().size() > 1;
    run.add(
        both ? figures(Product.RABBITMQ, scenario) : Map.of(),
        figures(Product.CASTELLAN, scenario));
  }

  private static Map<String, Double> figures(Product product, Scenario scenario) {
    Map<String, Double> figures = new LinkedHashMap<>();
    try (TempServerDirectories workspace = new TempServerDirectories("bench-amqp");
        AmqpNode node =
            AmqpNode.start(product, workspace.directory("node"), List.of(), List.of())) {
      scenario.run(node, workspace, figures);
    } catch (Exception e) {
      throw new IllegalStateException("The load on " + product + " failed", e);
    }
    return figures;
  }

  private static void measure(List<AmqpNode> nodes, Shape shape, Map<String, Double> figures)
      throws IOException {
    try (QueueLoad load = new QueueLoad(nodes.get(0).factory(), shape)) {
      measure(nodes, shape.name(), shape.deliveries(), load::run, figures);
    }
  }

  private static void measure(
      List<AmqpNode> nodes,
      String name,
      int deliveries,
      DoubleSupplier round,
      Map<String, Double> figures) {
    List<Double> rates = new ArrayList<>();
    WarmUp rounds =
        WarmUp.of(
            nodes.get(0) + ", " + name,
            nodes.stream().map(AmqpNode::process).toList(),
            () -> rates.add(round.getAsDouble()));
    String label = "AMQP " + name;
    figures.put(label + ", CPU µs/delivery", rounds.steadySeconds() * 1e6 / deliveries);
    figures.put(label + ", deliveries/s", WarmUp.steadyMedian(rates));
    figures.put(label + ", warm-up CPU s", rounds.extraSeconds());
  }

  /** Returns the messages that the consumers received per second. */
  private static double perfTest(AmqpNode node, Load load) {
    String arguments =
        "%s %s --uri amqp://127.0.0.1:%d --pmessages %d --cmessages %d"
            .formatted(
                COMMON, load.options, node.amqpPort(), PERF_TEST_MESSAGES, PERF_TEST_MESSAGES);
    String output =
        ExternalCommand.of(
                PerfTest.command(List.of(arguments.split(" ", -1))).toArray(String[]::new))
            .output();
    Matcher rate = RATE.matcher(output);
    if (!rate.find()) {
      throw new IllegalStateException("PerfTest failed: " + output);
    }
    return Double.parseDouble(rate.group(1));
  }
}
