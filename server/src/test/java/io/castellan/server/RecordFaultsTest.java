package io.castellan.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.Terminal;
import io.castellan.server.kafkaclient.KeyPartitioner;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.Seeds;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code produce} and {@code consume} while leaders change and connections are cut. After exit
 * code 0, the log and the output have every line once, in the order of its partition. After a
 * failure, the counts are true.
 */
@Tag("slow")
class RecordFaultsTest {
  private static final int PARTITIONS = 4;
  private static final int LINES = 4_000;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Closer resources = new Closer();

  /** A connection is cut in place of delivering the next response, this many times. */
  private final AtomicInteger cuts = new AtomicInteger();

  private final List<String> proxies = new ArrayList<>();

  private interface Fault {
    void inject(int step) throws Exception;
  }

  @AfterEach
  void stop() {
    resources.close();
    threads.shutdownNow();
  }

  @Test
  void everyLineArrivesOnceOrIsAccountedFor(@TempDir Path directory) throws Exception {
    var cluster = resources.add(new KraftTestCluster(directory, 1));
    for (int id = 1; id <= 2; id++) {
      int port = FreePorts.free();
      var config =
          cluster.define(
              id,
              id == 1 ? KraftTestCluster.COMBINED : "broker",
              Map.of(
                  "listener.security.protocol.map",
                  "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:PLAINTEXT",
                  "replica.fetch.wait.max.ms",
                  "50",
                  "replica.fetch.backoff.ms",
                  "20"));
      String listeners = requireNonNull(config.get("listeners"));
      config.put("listeners", listeners + ",PROXIED://127.0.0.1:" + port);
      config.put(
          "advertised.listeners", listeners.replaceFirst(",.*", "") + ",PROXIED://" + proxy(port));
    }
    cluster.start(1, 2);
    Admin admin = resources.add(cluster.admin());
    for (int seed = 0; seed < Seeds.count(2); seed++) {
      survivesFaults(cluster, admin, seed);
    }
    countsAfterAnOutage(cluster, admin, "outage", false);
    cuts.set(0);
    countsAfterAnOutage(cluster, admin, "interrupted", true);
  }

  private void survivesFaults(KraftTestCluster cluster, Admin admin, int seed) throws Exception {
    String topic = "seed" + seed;
    create(admin, topic);
    Random random = new Random(seed);
    var printed = new ByteArrayOutputStream();
    Future<String> consumed =
        threads.submit(() ->
            run(
                0,
                InputStream.nullInputStream(),
                printed,
                "consume " + topic + " --print partition,key -n " + LINES));
    run(
        0,
        input(step -> {
          if (step == 1) {
            Await.until(
                "the consumer's start",
                Duration.ofSeconds(60),
                () -> printed.size() > 0 || consumed.isDone());
          } else if (step > 1 && random.nextBoolean()) {
            cuts.set(1 + random.nextInt(2));
          } else if (step > 1) {
            moveLeader(admin, new TopicPartition(topic, random.nextInt(PARTITIONS)));
          }
        }),
        OutputStream.nullOutputStream(),
        "produce -K : " + topic);
    consumed.get();
    cuts.set(0);

    List<String> expected =
        IntStream.range(0, PARTITIONS)
            .mapToObj(RecordFaultsTest::linesOf)
            .flatMap(List::stream)
            .toList();
    assertEquals(expected, stored(cluster, topic), topic);
    assertEquals(
        expected,
        printed
            .toString(UTF_8)
            .lines()
            .sorted(Comparator.comparingInt(line -> line.charAt(0)))
            .toList(),
        topic);
  }

  private void countsAfterAnOutage(
      KraftTestCluster cluster, Admin admin, String topic, boolean interrupts) throws Exception {
    create(admin, topic);
    var producing =
        new FutureTask<>(() ->
            run(
                1,
                input(step -> {
                  if (step == 5) {
                    Await.until(
                        "some records",
                        Duration.ofSeconds(60),
                        () -> !stored(cluster, topic).isEmpty());
                    cuts.set(Integer.MAX_VALUE);
                  }
                }),
                OutputStream.nullOutputStream(),
                "produce " + topic + " -K : --retry-timeout " + (interrupts ? 600 : 1)));
    var command = new Thread(producing);
    command.start();
    Await.until(
        "the command's end",
        Duration.ofMinutes(2),
        () -> {
          if (interrupts && cuts.get() > 0 && cuts.get() < Integer.MAX_VALUE - 10) {
            command.interrupt();
          }
          return producing.isDone();
        });
    String report = producing.get();

    Matcher counts =
        Pattern.compile("Line (\\d+): .* Sent (\\d+) record.* Up to (\\d+) more").matcher(report);
    assertTrue(counts.find(), report);
    List<String> stored = stored(cluster, topic);
    int surplus = stored.size() - Integer.parseInt(counts.group(2));
    assertTrue(
        surplus >= 0 && surplus <= Integer.parseInt(counts.group(3)), report + stored.size());
    for (int partition = 0; partition < PARTITIONS; partition++) {
      String prefix = partition + "\t";
      List<String> own = stored.stream().filter(line -> line.startsWith(prefix)).toList();
      assertEquals(linesOf(partition).subList(0, own.size()), own);
    }
    int failedLine = Integer.parseInt(counts.group(1));
    assertEquals(
        failedLine - 1,
        stored.stream().filter(line -> Integer.parseInt(line.substring(2)) < failedLine).count());
  }

  private static void create(Admin admin, String topic) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) 2))).all().get();
  }

  private static void moveLeader(Admin admin, TopicPartition partition) throws Exception {
    Callable<Integer> leader =
        () ->
            requireNonNull(
                    admin
                        .describeTopics(List.of(partition.topic()))
                        .allTopicNames()
                        .get()
                        .get(partition.topic()))
                .partitions()
                .get(partition.partition())
                .leader()
                .id();
    int old = leader.call();
    admin
        .alterPartitionReassignments(
            Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(3 - old, old)))))
        .all()
        .get();
    Await.until(
        "another leader",
        Duration.ofSeconds(60),
        () -> {
          admin.electLeaders(ElectionType.PREFERRED, Set.of(partition)).partitions().get();
          return leader.call() != old;
        });
  }

  private static List<String> linesOf(int partition) {
    return IntStream.rangeClosed(1, LINES)
        .mapToObj(Integer::toString)
        .filter(key -> KeyPartitioner.partitionOf(key.getBytes(UTF_8), PARTITIONS) == partition)
        .map(key -> partition + "\t" + key)
        .toList();
  }

  private static List<String> stored(KraftTestCluster cluster, String topic) {
    return RecordCommandsTest.read(cluster, topic).stream()
        .map(each -> each.partition() + "\t" + new String(each.key(), UTF_8))
        .toList();
  }

  /** Returns lines whose keys are their numbers, with a fault before each read. */
  private static InputStream input(Fault fault) {
    String lines =
        IntStream.rangeClosed(1, LINES)
            .mapToObj(i -> i + ":" + "x".repeat(1500) + "\n")
            .collect(Collectors.joining());
    return new FilterInputStream(new ByteArrayInputStream(lines.getBytes(UTF_8))) {
      private int step;

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        try {
          fault.inject(step++);
        } catch (Exception | AssertionError e) {
          throw new IOException(e);
        }
        return super.read(bytes, offset, length);
      }
    };
  }

  /** Returns the command's standard error. */
  private String run(int exitCode, InputStream in, OutputStream out, String line) throws Exception {
    var err = new ByteArrayOutputStream();
    var terminal =
        new Terminal(
            in,
            new PrintStream(out, false, UTF_8),
            new PrintStream(err, true, UTF_8),
            false,
            false);
    assertEquals(
        exitCode,
        CommandTree.run(
            List.of((line + " --bootstrap-server " + String.join(",", proxies)).split(" ")),
            terminal,
            Map.of()),
        () -> line + ": " + err.toString(UTF_8));
    return err.toString(UTF_8);
  }

  private String proxy(int port) throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    var listener = resources.add(new ServerSocket(0, 50, loopback));
    var _ =
        threads.submit(() -> {
          while (true) {
            Socket client = listener.accept();
            Socket broker = new Socket(loopback, port);
            threads.execute(() -> forward(client, broker, new AtomicInteger()));
            threads.execute(() -> forward(broker, client, cuts));
          }
        });
    String address = "127.0.0.1:" + listener.getLocalPort();
    proxies.add(address);
    return address;
  }

  private static void forward(Socket from, Socket to, AtomicInteger cuts) {
    byte[] buffer = new byte[64 << 10];
    try (from;
        to) {
      to.setTcpNoDelay(true);
      for (int count;
          (count = from.getInputStream().read(buffer)) > 0
              && cuts.getAndUpdate(left -> Math.max(0, left - 1)) == 0; ) {
        to.getOutputStream().write(buffer, 0, count);
      }
    } catch (IOException closed) {
      // The other direction has ended.
    }
  }
}
