package io.castellan.compat.bench;

import static java.util.Objects.requireNonNull;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.castellan.compat.amqp.AmqpNode;
import io.castellan.compat.amqp.QueueType;
import io.castellan.compat.deployment.ExternalCommand;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;

/**
 * Compares with RabbitMQ what a node pays for queues that are deleted, long or idle. Each load runs
 * at a tenth of its size and at its size, each time on a new node.
 */
final class QueueStateBenchmark {
  private static final int CONNECTIONS = 16;
  private static final int EMPTY_QUEUES = 12;
  private static final int CONFIRM_EVERY = 1000;
  private static final byte[] BODY = new byte[BenchmarkLoadGenerator.RECORD_SIZE];
  private static final Duration RECOVERY = Duration.ofMinutes(5);

  /** Lets RabbitMQ's queues hibernate, and both servers finish their clean-up. */
  private static final Duration REST =
      Duration.ofSeconds(Math.min(60, 6L * ScaleBenchmark.PERCENT));

  private interface Load {
    void run(QueueStateBenchmark on, int size) throws Exception;
  }

  private interface Task {
    void run(Channel channel, int index) throws IOException;
  }

  private interface Attempt {
    boolean succeeds(Channel channel) throws Exception;
  }

  private final AmqpNode node;
  private final BiConsumer<String, Double> report;
  private final List<Connection> connections = new ArrayList<>();

  private QueueStateBenchmark(AmqpNode node, BiConsumer<String, Double> report) {
    this.node = node;
    this.report = report;
  }

  static void measureChurn(BenchmarkRun run) {
    compare(run, "%,d temporary queues", 150_000, (on, size) -> on.churn(size, false));
    compare(run, "%,d deleted durable queues", 50_000, (on, size) -> on.churn(size, true));
  }

  static void measureRestart(BenchmarkRun run) {
    for (QueueType type : QueueType.values()) {
      compare(run, "Restart, %,d MB " + type, 5_000, (on, size) -> on.restart(type, size));
    }
  }

  static void measureIdle(BenchmarkRun run) {
    compare(run, "%,d idle queues", 50_000, QueueStateBenchmark::idleQueues);
    compare(run, "%,d idle stream consumers", 2_000, (on, size) -> on.idleConsumers(size, 1));
    compare(
        run, "%,d idle streams with a consumer", 1_000, (on, size) -> on.idleConsumers(size, size));
  }

  private static void compare(BenchmarkRun run, String name, int fullSize, Load load) {
    int large = fullSize / 100 * ScaleBenchmark.PERCENT;
    for (int size : List.of(large / 10, large)) {
      String prefix = String.format(Locale.ROOT, name, size) + ", ";
      AmqpBenchmark.compare(
          run,
          (node, workspace, figures) -> {
            var benchmark =
                new QueueStateBenchmark(node, (label, value) -> figures.put(prefix + label, value));
            try {
              load.run(benchmark, size);
            } finally {
              benchmark.disconnect();
            }
            // A clean stop of many queues takes long, and is not measured.
            node.process().checkLog();
            node.process().kill();
          });
    }
  }

  private void churn(int queues, boolean durable) throws Exception {
    double cpuBefore = cpuSeconds();
    long startNanos = System.nanoTime();
    inParallel(
        queues,
        (channel, index) -> {
          String queue = channel.queueDeclare("", durable, !durable, !durable, null).getQueue();
          channel.queueBind(queue, "amq.direct", queue);
          channel.queueDelete(queue);
        });
    report.accept("s", secondsSince(startNanos));
    disconnect();
    BenchmarkMain.sleep(REST);
    report.accept("CPU µs/queue", (cpuSeconds() - cpuBefore) * 1e6 / queues);
    // Allocated blocks, because a sparse file takes no room.
    String usage = ExternalCommand.of("du", "-sk", dataDirectory().toString()).output();
    report.accept("disk afterwards, MiB", Long.parseLong(usage.split("\\s", 2)[0]) / 1024.0);
    node.close();
    long restartNanos = startAgain();
    awaitSuccess("a new queue", channel -> channel.queueDeclare() != null);
    report.accept("next start, s", secondsSince(restartNanos));
  }

  private void restart(QueueType type, int megabytes) throws Exception {
    int messages = (int) (megabytes * 1_000_000L / BODY.length);
    Channel publisher = connect();
    for (int i = 0; i < EMPTY_QUEUES; i++) {
      type.declare(publisher, "empty-" + i);
    }
    type.declare(publisher, "backlog");
    if (!publish(publisher, messages, index -> "backlog")) {
      throw new IllegalStateException("A message of the backlog was rejected");
    }
    disconnect();

    // The stop counts too and follows at once, because work can move there from the start.
    long stopNanos = System.nanoTime();
    node.close();
    report.accept("stop, s", secondsSince(stopNanos));
    long startNanos = startAgain();
    awaitSuccess(
        "the empty queues", channel -> publish(channel, EMPTY_QUEUES, index -> "empty-" + index));
    report.accept("empty queues, s", secondsSince(startNanos));
    awaitSuccess(
        "the whole backlog",
        channel ->
            channel.messageCount("backlog") == messages
                && channel.basicGet("backlog", false) != null);
    report.accept("first delivery, s", secondsSince(startNanos));
    report.accept("CPU s", cpuSeconds());
  }

  private void idleQueues(int queues) throws Exception {
    Map<String, Object> expiring = Map.of("x-expires", Duration.ofDays(1).toMillis());
    inParallel(
        queues,
        (channel, index) -> channel.queueDeclare("device-" + index, true, false, false, expiring));
    disconnect();
    measureAtRest();
  }

  /** Each consumer gets one message first, because one that has never read may cost less. */
  private void idleConsumers(int consumers, int streams) throws Exception {
    IntFunction<String> stream = index -> "events-" + index % streams;
    Map<String, Object> arguments = Map.of("x-queue-type", "stream");
    inParallel(
        streams,
        (channel, index) ->
            channel.queueDeclare(stream.apply(index), true, false, false, arguments));
    disconnect();
    AtomicInteger delivered = new AtomicInteger();
    inParallel(
        consumers,
        (channel, index) -> {
          channel.basicQos(100);
          channel.basicConsume(
              stream.apply(index),
              (tag, delivery) -> {
                channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
                delivered.incrementAndGet();
              },
              tag -> {});
        });
    publish(connect(), streams, stream);
    Await.until("a message for each consumer", RECOVERY, () -> delivered.get() == consumers);
    measureAtRest();
  }

  private void measureAtRest() {
    BenchmarkMain.sleep(REST);
    double cpuBefore = cpuSeconds();
    BenchmarkMain.sleep(REST);
    report.accept("CPU ms/s", (cpuSeconds() - cpuBefore) * 1e3 / REST.toSeconds());
    report.accept("resident MiB", node.process().usage().residentBytes() / (double) (1 << 20));
  }

  /** Returns when the server's process was started, which is after RabbitMQ's port mapper. */
  private long startAgain() throws IOException {
    LinuxBenchmarkEnvironment.evictFromPageCache(dataDirectory(), Files::isRegularFile);
    node.startAgain();
    return System.nanoTime() - node.process().startTime().toNanos();
  }

  /** A queue that is still loading may close the channel, or the connection. */
  private void awaitSuccess(String what, Attempt attempt) throws Exception {
    Channel[] channel = {connect()};
    Await.until(
        what,
        RECOVERY,
        () -> {
          if (!channel[0].isOpen()) {
            disconnect();
            channel[0] = connect();
          }
          return attempt.succeeds(channel[0]);
        });
  }

  /** Returns whether all messages were confirmed. */
  private static boolean publish(Channel channel, int count, IntFunction<String> queue)
      throws Exception {
    channel.confirmSelect();
    boolean confirmed = true;
    for (int i = 0; i < count; i++) {
      channel.basicPublish("", queue.apply(i), MessageProperties.PERSISTENT_BASIC, BODY);
      if ((count - 1 - i) % CONFIRM_EVERY == 0) {
        confirmed &= channel.waitForConfirms(RECOVERY.toMillis());
      }
    }
    return confirmed;
  }

  private void inParallel(int count, Task task) throws Exception {
    AtomicInteger next = new AtomicInteger();
    List<Callable<Channel>> clients = new ArrayList<>();
    for (int i = 0; i < CONNECTIONS; i++) {
      Channel channel = connect();
      clients.add(() -> {
        for (int n = next.getAndIncrement(); n < count; n = next.getAndIncrement()) {
          task.run(channel, n);
        }
        return channel;
      });
    }
    ExecutorService threads = Executors.newFixedThreadPool(CONNECTIONS);
    try {
      for (Future<Channel> client : threads.invokeAll(clients)) {
        client.get();
      }
    } finally {
      threads.shutdown();
    }
  }

  private Channel connect() throws IOException, TimeoutException {
    Connection connection = node.factory().newConnection();
    connections.add(connection);
    return connection.createChannel();
  }

  private void disconnect() {
    connections.forEach(Connection::abort);
    connections.clear();
  }

  private Path dataDirectory() {
    return Path.of(requireNonNull(node.environment().get("RABBITMQ_MNESIA_BASE")));
  }

  private double cpuSeconds() {
    return BenchmarkTarget.seconds(node.process().usage().cpu());
  }

  private static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }
}
