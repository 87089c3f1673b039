package com.example;

import io.castellan.testkit.EmbeddedCastellan;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;

/**
 * Measures the time from starting a broker to the first record that a consumer group receives, for
 * the test kit and for spring-kafka-test. Both run with their defaults and one topic of one
 * partition. Every measurement has a fresh JVM, and the two take turns.
 */
public final class StartupBenchmark {
  private static final int ROUNDS = 5;
  private static final String TOPIC = "orders";
  private static final String RESULT = "result ";

  private StartupBenchmark() {}

  /** The times to the first record in one JVM. */
  private record Times(long firstStartMs, long secondStartMs) {}

  public static void main(String[] args) throws Exception {
    if (args.length == 1) {
      // A test's JVM sets up logging whichever broker it uses.
      LoggerFactory.getILoggerFactory();
      System.out.println(RESULT + measure(args[0]) + " " + measure(args[0]));
      System.exit(0);
    }
    if (args.length == 2) {
      LoggerFactory.getILoggerFactory();
      System.out.println(RESULT + millisToFirstRecord(args[1], System.nanoTime()));
      System.exit(0);
    }
    List<Times> castellan = new ArrayList<>();
    List<Times> spring = new ArrayList<>();
    for (int round = 0; round < ROUNDS; round++) {
      castellan.add(measureInNewJvm("castellan"));
      spring.add(measureInNewJvm("spring"));
    }
    printMedians("First start in a JVM", castellan, spring, Times::firstStartMs);
    printMedians("Second start", castellan, spring, Times::secondStartMs);
    printClientTime(spring);
  }

  /**
   * Prints the lower bound for the first start: the time that the clients take in a fresh JVM when
   * the broker is already running in another.
   */
  private static void printClientTime(List<Times> spring) throws IOException, InterruptedException {
    measure("castellan"); // Loads the classes that the broker needs for these requests.
    long[] times = new long[ROUNDS];
    for (int round = 0; round < ROUNDS; round++) {
      try (EmbeddedCastellan castellan = EmbeddedCastellan.builder().topic(TOPIC, 1).start()) {
        times[round] = Long.parseLong(runInNewJvm("clients", castellan.bootstrapServers())[1]);
      }
    }
    long clientsMs = median(LongStream.of(times));
    long springMs = median(spring.stream().mapToLong(Times::firstStartMs));
    System.out.printf(
        "Clients alone in a fresh JVM, with a running broker: %d ms, ratio %.2f to spring's first"
            + " start%n",
        clientsMs, (double) clientsMs / springMs);
  }

  private static long median(LongStream times) {
    return times.sorted().toArray()[ROUNDS / 2];
  }

  private static void printMedians(
      String title, List<Times> castellan, List<Times> spring, ToLongFunction<Times> time) {
    long castellanMs = median(castellan.stream().mapToLong(time));
    long springMs = median(spring.stream().mapToLong(time));
    System.out.printf(
        "%s, to the first consumed record: castellan %d ms, spring %d ms, ratio %.2f%n",
        title, castellanMs, springMs, (double) castellanMs / springMs);
  }

  private static Times measureInNewJvm(String broker) throws IOException, InterruptedException {
    String[] times = runInNewJvm(broker);
    System.out.printf("%-9s first start %5s ms, second %5s ms%n", broker, times[1], times[2]);
    return new Times(Long.parseLong(times[1]), Long.parseLong(times[2]));
  }

  /** Runs this class with the arguments, and returns the words of its result line. */
  private static String[] runInNewJvm(String... args) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-classpath",
                System.getProperty("java.class.path"),
                StartupBenchmark.class.getName()));
    command.addAll(List.of(args));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    List<String> output = process.inputReader().lines().toList();
    process.waitFor();
    return output.stream()
        .filter(line -> line.startsWith(RESULT))
        .findFirst()
        .orElseThrow(() -> new IllegalStateException(String.join("\n", output)))
        .split(" ");
  }

  private static long measure(String broker) {
    long startNanos = System.nanoTime();
    if (broker.equals("castellan")) {
      try (EmbeddedCastellan castellan = EmbeddedCastellan.builder().topic(TOPIC, 1).start()) {
        return millisToFirstRecord(castellan.bootstrapServers(), startNanos);
      }
    }
    EmbeddedKafkaKraftBroker spring = new EmbeddedKafkaKraftBroker(1, 1, TOPIC);
    try {
      spring.afterPropertiesSet();
      return millisToFirstRecord(spring.getBrokersAsString(), startNanos);
    } finally {
      spring.destroy();
    }
  }

  private static long millisToFirstRecord(String servers, long startNanos) {
    Map<String, Object> producerConfig = Map.of("bootstrap.servers", servers);
    Map<String, Object> consumerConfig =
        Map.of(
            "bootstrap.servers", servers, "group.id", "billing", "auto.offset.reset", "earliest");
    try (var producer =
            new KafkaProducer<>(producerConfig, new StringSerializer(), new StringSerializer());
        var consumer =
            new KafkaConsumer<>(
                consumerConfig, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(TOPIC));
      producer.send(new ProducerRecord<>(TOPIC, "order-1"));
      if (consumer.poll(Duration.ofMinutes(2)).isEmpty()) {
        throw new IllegalStateException("The consumer received no record");
      }
      return (System.nanoTime() - startNanos) / 1_000_000;
    }
  }
}
