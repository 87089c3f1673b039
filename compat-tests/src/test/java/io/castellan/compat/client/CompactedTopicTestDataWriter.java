package io.castellan.compat.client;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Writes test data for log compaction. With the arguments {@code BOOTSTRAP TOPIC SEED}, it creates
 * a compacted topic with small segments and fills it with a mix of all codecs, tombstones, and
 * committed and aborted transactions. With the arguments {@code BOOTSTRAP TOPIC roll}, it writes
 * one record large enough to roll the segment.
 */
public final class CompactedTopicTestDataWriter {
  private static final int SEGMENT_BYTES = 6_000;

  /** A batch with this value leaves 26 bytes of a segment, so it shares one with no other. */
  private static final int ROLL_VALUE_BYTES = SEGMENT_BYTES - 100;

  private static final int ROUNDS = 250;
  private static final long ROLL_TIMESTAMP_MS = 1_700_000_000_000L;
  private static final List<String> CODECS = List.of("none", "gzip", "lz4", "zstd", "snappy");

  private CompactedTopicTestDataWriter() {}

  public static void main(String[] args) throws Exception {
    if (args[2].equals("roll")) {
      roll(args[0], args[1]);
    } else {
      fill(args[0], args[1], new Random(Long.parseLong(args[2])));
    }
  }

  private static void roll(String bootstrap, String topic) throws Exception {
    try (KafkaProducer<byte[], byte[]> producer =
        ByteArrayProducerConsumerFactory.producer(
            bootstrap, Map.of("enable.idempotence", "false"))) {
      producer
          .send(
              new ProducerRecord<>(
                  topic, 0, ROLL_TIMESTAMP_MS, bytes("roll"), new byte[ROLL_VALUE_BYTES]))
          .get();
    }
  }

  private static void fill(String bootstrap, String topic, Random random) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      Map<String, String> configs =
          Map.of(
              "cleanup.policy",
              "compact",
              "segment.bytes",
              Integer.toString(SEGMENT_BYTES),
              "min.cleanable.dirty.ratio",
              "0",
              "delete.retention.ms",
              "0");
      admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(configs))).all().get();
    }
    List<KafkaProducer<byte[], byte[]>> plain = new ArrayList<>();
    List<KafkaProducer<byte[], byte[]>> transactional = new ArrayList<>();
    try {
      for (String codec : CODECS) {
        plain.add(producer(bootstrap, Map.of("compression.type", codec)));
        KafkaProducer<byte[], byte[]> producer =
            producer(
                bootstrap, Map.of("compression.type", codec, "transactional.id", "fill-" + codec));
        producer.initTransactions();
        transactional.add(producer);
      }
      boolean[] open = new boolean[CODECS.size()];
      for (int round = 0; round < ROUNDS; round++) {
        int codecIndex = random.nextInt(CODECS.size());
        if (random.nextInt(3) == 0) {
          send(plain.get(codecIndex), topic, random, round);
        } else {
          open[codecIndex] =
              advanceTransaction(
                  transactional.get(codecIndex), open[codecIndex], topic, random, round);
        }
      }
      for (int i = 0; i < open.length; i++) {
        if (open[i]) {
          transactional.get(i).commitTransaction();
        }
      }
    } finally {
      plain.forEach(KafkaProducer::close);
      transactional.forEach(KafkaProducer::close);
    }
  }

  private static boolean advanceTransaction(
      KafkaProducer<byte[], byte[]> producer, boolean open, String topic, Random random, int round)
      throws Exception {
    if (open && random.nextInt(3) == 0) {
      if (random.nextBoolean()) {
        producer.commitTransaction();
      } else {
        producer.abortTransaction();
      }
      return false;
    }
    if (!open) {
      producer.beginTransaction();
    }
    send(producer, topic, random, round);
    return true;
  }

  /** Sends one batch of random records. */
  private static void send(
      KafkaProducer<byte[], byte[]> producer, String topic, Random random, int round)
      throws Exception {
    int count = 1 + random.nextInt(6);
    for (int i = 0; i < count; i++) {
      byte[] value =
          random.nextInt(6) == 0
              ? null
              : bytes("value " + round + " " + i + "x".repeat(random.nextInt(200)));
      producer.send(new ProducerRecord<>(topic, 0, bytes("key-" + random.nextInt(60)), value));
    }
    producer.flush();
  }

  private static KafkaProducer<byte[], byte[]> producer(
      String bootstrap, Map<String, String> config) {
    Map<String, String> all = new java.util.HashMap<>(config);
    all.put("linger.ms", "10000");
    return ByteArrayProducerConsumerFactory.producer(bootstrap, all);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
