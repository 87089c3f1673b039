package io.castellan.compat.client;

import io.castellan.testing.EveryBroker;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Prints the records that arrive in dead-letter topics (KIP-1191) after share consumers reject them
 * or they exceed the delivery limit. The output is the same for every broker that supports
 * dead-letter topics.
 */
public final class ShareGroupDeadLetterPrinter {
  private static final Duration POLL = Duration.ofMillis(200);
  private static final long TIMEOUT_NANOS = Duration.ofSeconds(60).toNanos();
  private static final String TOPIC = "t";

  private final String bootstrap;
  private final List<String> lines = new ArrayList<>();

  private ShareGroupDeadLetterPrinter(String bootstrap) {
    this.bootstrap = bootstrap;
  }

  /** Returns the output. With {@code autoCreate}, the broker also creates a dead-letter topic. */
  public static String transcript(String bootstrap, boolean autoCreate) throws Exception {
    ShareGroupDeadLetterPrinter printer = new ShareGroupDeadLetterPrinter(bootstrap);
    printer.run(autoCreate);
    return String.join("\n", printer.lines) + "\n";
  }

  private Properties clientConfig(String... more) {
    Properties config = new Properties();
    config.put("bootstrap.servers", bootstrap);
    for (int i = 0; i < more.length; i += 2) {
      config.put(more[i], more[i + 1]);
    }
    return config;
  }

  private void run(boolean autoCreate) throws Exception {
    try (Admin admin = Admin.create(clientConfig())) {
      admin
          .createTopics(
              List.of(
                  // Its records are from 1970, so the first retention check would delete them.
                  new NewTopic(TOPIC, 4, (short) 1).configs(Map.of("retention.ms", "-1")),
                  new NewTopic("dlq.made", 3, (short) 1)
                      .configs(Map.of("errors.deadletterqueue.group.enable", "true")),
                  new NewTopic("dlq.closed", 1, (short) 1)))
          .all()
          .get();
      for (String name : List.of("__dlq", "elsewhere", "dlq.none", "")) {
        lines.add("'" + name + "': " + set(admin, "g", "topic.name", name));
      }
      set(admin, "copies", "topic.name", "dlq.made");
      set(admin, "copies", "copy.record.enable", "true");
      set(admin, "names", "topic.name", "dlq.made");
      set(admin, "closed", "topic.name", "dlq.closed");
      produce();
      for (String group : List.of("copies", "names", "closed")) {
        consume(group);
      }
      print("dlq.made", 4);
      if (autoCreate) {
        ConfigResource brokers = new ConfigResource(ConfigResource.Type.BROKER, "");
        set(admin, brokers, "errors.deadletterqueue.auto.create.topics.enable", "true");
        set(admin, "makes", "topic.name", "dlq.auto");
        consume("makes");
        EveryBroker.of(bootstrap).awaitTopic("dlq.auto");
        describe(admin, "dlq.auto");
        print("dlq.auto", 2);
      }
    }
  }

  private static String set(Admin admin, String group, String key, String value) {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.GROUP, group);
    set(admin, resource, "share.auto.offset.reset", "earliest");
    set(admin, resource, "share.delivery.count.limit", "2");
    return set(admin, resource, "errors.deadletterqueue." + key, value);
  }

  private static String set(Admin admin, ConfigResource resource, String key, String value) {
    try {
      admin
          .incrementalAlterConfigs(
              Map.of(
                  resource,
                  List.of(
                      new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET))))
          .all()
          .get();
      return "set";
    } catch (ExecutionException e) {
      return String.valueOf(e.getCause());
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private void produce() throws Exception {
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(clientConfig(), new StringSerializer(), new StringSerializer())) {
      for (String value : List.of("accepted", "rejected", "returned")) {
        producer
            .send(
                new ProducerRecord<>(
                    TOPIC,
                    3,
                    1_000L,
                    "key",
                    value,
                    List.of(new RecordHeader("own", "header".getBytes(StandardCharsets.UTF_8)))))
            .get();
      }
    }
  }

  /** Consumes until the group has received all expected deliveries or the timeout expires. */
  private void consume(String group) {
    try (KafkaShareConsumer<String, String> consumer =
        new KafkaShareConsumer<>(
            clientConfig("group.id", group, "share.acknowledgement.mode", "explicit"),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.subscribe(List.of(TOPIC));
      long deadline = System.nanoTime() + TIMEOUT_NANOS;
      int seen = 0;
      while (seen < 4 && System.nanoTime() < deadline) {
        for (ConsumerRecord<String, String> record : consumer.poll(POLL)) {
          seen++;
          consumer.acknowledge(
              record,
              switch (record.value()) {
                case "accepted" -> AcknowledgeType.ACCEPT;
                case "rejected" -> AcknowledgeType.REJECT;
                default -> AcknowledgeType.RELEASE;
              });
        }
        consumer.commitSync();
      }
      lines.add(group + " was given " + seen);
    }
  }

  private void print(String topic, int count) {
    List<String> found = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(
            clientConfig("group.id", "reader", "auto.offset.reset", "earliest"),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      long deadline = System.nanoTime() + TIMEOUT_NANOS;
      while (found.size() < count && System.nanoTime() < deadline) {
        for (ConsumerRecord<String, String> record : consumer.poll(POLL)) {
          StringBuilder text = new StringBuilder();
          for (Header header : record.headers()) {
            text.append(' ')
                .append(header.key())
                .append('=')
                .append(new String(header.value(), StandardCharsets.UTF_8));
          }
          found.add(
              record.partition()
                  + " "
                  + record.key()
                  + " "
                  + record.value()
                  + (record.timestamp() == 1_000L ? " then" : " now")
                  + text);
        }
      }
    }
    new TreeSet<>(found).forEach(line -> lines.add(topic + ": " + line));
  }

  private void describe(Admin admin, String topic) throws Exception {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    Map<String, String> dynamicConfig = new TreeMap<>();
    for (Config config : admin.describeConfigs(List.of(resource)).all().get().values()) {
      for (ConfigEntry entry : config.entries()) {
        if (entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG) {
          dynamicConfig.put(entry.name(), entry.value());
        }
      }
    }
    admin
        .describeTopics(List.of(topic))
        .allTopicNames()
        .get()
        .values()
        .forEach(description ->
            lines.add(topic + " " + description.partitions().size() + " " + dynamicConfig));
  }
}
