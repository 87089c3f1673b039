package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.EveryBroker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;

/**
 * Runs a client that copies one topic to another in transactions that include its offsets, and
 * verifies the result. Whatever happens to the brokers and the client, read_committed consumers
 * must see every record exactly once and in order.
 */
final class ExactlyOnceTopicCopyVerifier implements AutoCloseable {
  /** The client's transactional id and group id. */
  static final String ID = "copier";

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int PARTITIONS = 3;

  /**
   * The number of records that a replacement client must copy before it counts as making progress.
   * It is large enough to span several transactions.
   */
  private static final int RECORDS_AFTER_TAKEOVER = 200;

  private final ConsumeTransformProduceLauncher launcher;
  private final String bootstrap;
  private final int records;
  private final Path directory;
  private final List<String> consumerConfig;
  private final KafkaTestSetupClient testClient = new KafkaTestSetupClient();
  private final List<Client> clients = new ArrayList<>();

  /**
   * One client process and the journal file in which it records its progress. Normally only one
   * client runs at a time.
   */
  private record Client(TestServer process, Path journal) {
    /** Returns how many lines in the test client's progress file start with the given text. */
    long count(String prefix) {
      return lines().stream().filter(line -> line.startsWith(prefix)).count();
    }

    int copiedCount() {
      return lines().stream()
          .filter(line -> line.matches("copied \\d+"))
          .mapToInt(line -> Integer.parseInt(line.substring("copied ".length())))
          .max()
          .orElse(0);
    }

    private List<String> lines() {
      try {
        return Files.exists(journal) ? Files.readAllLines(journal) : List.of();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * Creates the source and destination topics, fills the source topic, and starts the first
   * transactional client that copies the records.
   *
   * @param replicas the number of brokers, and the replication factor of both topics
   * @param records the number of records to copy
   * @param directory the directory to create for the clients' files
   * @param consumerConfig the config of the clients' consumers
   */
  ExactlyOnceTopicCopyVerifier(
      ConsumeTransformProduceLauncher launcher,
      String bootstrap,
      int replicas,
      int records,
      Path directory,
      List<String> consumerConfig) {
    this.launcher = launcher;
    this.bootstrap = bootstrap;
    this.records = records;
    this.directory = directory;
    this.consumerConfig = consumerConfig;
    EveryBroker.of(bootstrap).awaitBrokers(replicas);
    for (String topic : List.of("from", "to")) {
      KafkaTestSetupClient.createTopic(
          bootstrap, new NewTopic(topic, PARTITIONS, (short) replicas));
    }
    testClient.write(bootstrap, "from", records);
    startClient();
  }

  /** Starts a new process of the transactional client that copies the topic. */
  void startClient() {
    try {
      Path clientDirectory = Files.createDirectories(directory.resolve("client-" + clients.size()));
      Path journal = clientDirectory.resolve("journal");
      List<String> arguments =
          new ArrayList<>(
              List.of(bootstrap, "from", "to", ID, String.valueOf(records), journal.toString()));
      arguments.addAll(consumerConfig);
      clients.add(new Client(launcher.start(arguments, clientDirectory), journal));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Client last() {
    return clients.get(clients.size() - 1);
  }

  /**
   * Waits until the transactional client has copied the fraction {@code part / parts} of the source
   * topic's records. Fails if the client exits first.
   */
  void awaitProgress(int part, int parts) {
    int target = records * part / parts;
    awaitClient(
        target + " records copied",
        () -> clients.stream().mapToInt(Client::copiedCount).max().orElse(0) >= target);
  }

  /**
   * Waits until the client next writes the given transaction step, such as {@code sending} or
   * {@code ending}, to its journal file.
   */
  void awaitStep(String step) {
    Client client = last();
    long before = client.count(step);
    awaitClient("the client to reach step " + step, () -> client.count(step) > before);
  }

  private void awaitClient(String description, Await.Condition condition) {
    TestServer process = last().process();
    Await.until(description, TIMEOUT, () -> !process.isAlive() || condition.holds());
    assertTrue(process.isAlive(), () -> "the client exited early: " + process.output());
  }

  /** Kills the client with SIGKILL, so that none of its cleanup code runs. */
  void killClient() {
    last().process().kill();
  }

  /**
   * Pauses the running transactional client, starts a replacement with the same transactional id,
   * and then resumes the paused client. The resumed client's transaction must fail: the client
   * either gets a fencing error or hangs inside its Kafka library. In both cases the replacement
   * must keep copying records.
   */
  void fencePausedClient() {
    Client paused = last();
    paused.process().pause();
    long before = paused.count("again");
    startClient();
    awaitStep("copied");
    Client next = last();
    int copied = next.copiedCount();
    paused.process().resume();
    awaitClient(
        "the first client to be fenced, or the second to make progress",
        () ->
            paused.count("again") > before
                || next.copiedCount() >= copied + RECORDS_AFTER_TAKEOVER);
    paused.process().kill();
  }

  /**
   * Waits for the transactional client to exit, and asserts that the destination topic has each
   * source record exactly once.
   */
  void awaitCompletionAndVerify() {
    TestServer last = last().process();
    Await.until("all records copied", TIMEOUT, () -> !last.isAlive());
    assertEquals(0, last.awaitExit(), last::output);
    // The coordinator responds to a commit before it has written the markers.
    Await.until(
        "the last transaction's markers",
        TIMEOUT,
        () -> transaction().state() != TransactionState.PREPARE_COMMIT);
    assertEquals(expected(), testClient.values(bootstrap, "to"));
  }

  /** Describes the client's latest transaction. */
  private TransactionDescription transaction() {
    return KafkaTestSetupClient.admin(
        bootstrap, admin -> admin.describeTransactions(List.of(ID)).description(ID));
  }

  private Map<Integer, List<String>> expected() {
    return IntStream.range(0, records)
        .boxed()
        .collect(
            Collectors.groupingBy(
                i -> i % PARTITIONS,
                TreeMap::new,
                Collectors.mapping(i -> "value " + i, Collectors.toList())));
  }

  @Override
  public void close() {
    clients.forEach(client -> client.process().kill());
    testClient.close();
  }
}
