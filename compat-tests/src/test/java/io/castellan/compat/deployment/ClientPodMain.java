package io.castellan.compat.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The program of a {@link ClientPod}, whose class path has only this package and Apache Kafka's and
 * RabbitMQ's clients. A request is a line with an operation, its argument and the client's
 * settings. The response is a line with "ok" or "error", and a text.
 */
final class ClientPodMain {
  static final String AMQP_HOST = "amqp.host";
  static final String AMQP_PASSWORD = "admin-secret";
  static final int REQUEST_TIMEOUT_MS = 10_000;

  private static final long READ_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Map<String, Object> DEFAULTS =
      Map.of(
          "acks",
          "all",
          "enable.idempotence",
          true,
          "request.timeout.ms",
          REQUEST_TIMEOUT_MS,
          "allow.auto.create.topics",
          false,
          "enable.metrics.push",
          false,
          "key.serializer",
          StringSerializer.class,
          "value.serializer",
          StringSerializer.class,
          "key.deserializer",
          StringDeserializer.class,
          "value.deserializer",
          StringDeserializer.class);
  private static final LoadWriters LOAD = new LoadWriters();

  private ClientPodMain() {}

  public static void main(String[] args) throws IOException {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      List<String> words = decode(line);
      Map<String, Object> settings = new HashMap<>(DEFAULTS);
      for (int i = 2; i < words.size(); i += 2) {
        settings.put(words.get(i), words.get(i + 1));
      }
      try {
        List<?> lines = handle(words.get(0), words.get(1), settings);
        System.out.println(
            encode(
                List.of(
                    "ok", lines.stream().map(String::valueOf).collect(Collectors.joining("\n")))));
      } catch (Exception | LinkageError e) {
        e.printStackTrace();
        System.out.println(encode(List.of("error", e + ", caused by " + e.getCause())));
      }
    }
    System.exit(0);
  }

  static String encode(List<String> words) {
    return words.stream()
        .map(word -> URLEncoder.encode(word, UTF_8))
        .collect(Collectors.joining(" "));
  }

  static List<String> decode(String line) {
    return Stream.of(line.split(" ", -1)).map(word -> URLDecoder.decode(word, UTF_8)).toList();
  }

  static ConnectionFactory amqp(Map<String, Object> settings) {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost(String.valueOf(settings.get(AMQP_HOST)));
    factory.setUsername("admin");
    factory.setPassword(AMQP_PASSWORD);
    factory.setAutomaticRecoveryEnabled(false);
    factory.setConnectionTimeout(3000);
    factory.setChannelRpcTimeout(3 * REQUEST_TIMEOUT_MS);
    if (settings.containsKey("ssl.truststore.type")) {
      try (DefaultSslEngineFactory tls = new DefaultSslEngineFactory()) {
        tls.configure(new ProducerConfig(settings).values());
        factory.useSslProtocol(tls.sslContext());
      }
    }
    return factory;
  }

  private static List<?> handle(String operation, String argument, Map<String, Object> settings)
      throws Exception {
    return switch (operation) {
      case "start" -> {
        LOAD.start(settings);
        yield List.of();
      }
      case "stop" -> {
        LOAD.stop();
        yield List.of();
      }
      case "sent" -> LOAD.report(LoadWriters.Writes::sent);
      case "acknowledged" -> LOAD.report(LoadWriters.Writes::acknowledged);
      case "pauses" -> LOAD.report(LoadWriters.Writes::takePauseMs);
      case "missing" -> List.of(missingMessages(Integer.parseInt(argument), settings));
      case "consume" -> consume(argument, settings);
      case "produce" -> {
        String[] parts = argument.split(" ", 2);
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(settings)) {
          yield List.of(producer.send(new ProducerRecord<>(parts[0], 0, null, parts[1])).get());
        }
      }
      case "brokers" -> {
        try (Admin admin = Admin.create(settings)) {
          yield admin.describeCluster().nodes().get().stream()
              .map(
                  node -> "%d %s:%d %s".formatted(node.id(), node.host(), node.port(), node.rack()))
              .sorted()
              .toList();
        }
      }
      case "isrs" -> {
        try (Admin admin = Admin.create(settings)) {
          yield admin.describeTopics(List.of(argument)).allTopicNames().get().values().stream()
              .flatMap(topic -> topic.partitions().stream())
              .map(partition -> partition.isr().stream().map(Node::id).sorted().toList())
              .toList();
        }
      }
      default -> throw new IllegalArgumentException(operation);
    };
  }

  private static List<String> consume(String topic, Map<String, Object> settings)
      throws TimeoutException {
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings)) {
      List<TopicPartition> partitions =
          consumer.partitionsFor(topic).stream()
              .map(info -> new TopicPartition(topic, info.partition()))
              .toList();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      List<ConsumerRecord<String, String>> records = new ArrayList<>();
      long startNanos = System.nanoTime();
      while (ends.entrySet().stream()
          .anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
        if (System.nanoTime() - startNanos > READ_TIMEOUT_NANOS) {
          throw new TimeoutException("Read only " + records.size() + " records of " + ends);
        }
        consumer.poll(Duration.ofMillis(500)).forEach(records::add);
      }
      return records.stream()
          .sorted(Comparator.comparingInt(ConsumerRecord::partition))
          .map(ConsumerRecord::value)
          .toList();
    }
  }

  /** Acknowledges nothing, so the messages return to the queue. */
  private static BitSet missingMessages(int confirmed, Map<String, Object> settings)
      throws Exception {
    BitSet missing = new BitSet();
    missing.set(0, confirmed);
    try (Connection connection = amqp(settings).newConnection()) {
      Channel channel = connection.createChannel();
      BlockingQueue<byte[]> bodies = new LinkedBlockingQueue<>();
      // A quorum queue gives each consumer at most 2000 unacknowledged messages.
      for (int i = 0; i <= confirmed / 1000; i++) {
        channel.basicConsume(
            LoadWriters.NAME, false, (tag, message) -> bodies.add(message.getBody()), tag -> {});
      }
      long startNanos = System.nanoTime();
      while (!missing.isEmpty() && System.nanoTime() - startNanos < READ_TIMEOUT_NANOS) {
        byte[] body = bodies.poll(1, TimeUnit.SECONDS);
        if (body != null) {
          missing.clear(Integer.parseInt(new String(body, UTF_8)));
        }
      }
    }
    return missing;
  }
}
