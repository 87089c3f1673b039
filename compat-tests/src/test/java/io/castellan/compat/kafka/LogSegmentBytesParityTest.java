package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.github.luben.zstd.Zstd;
import io.castellan.compat.client.DeterministicBatchProducer;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.testing.FullMatrix;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import net.jpountz.lz4.LZ4Factory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.xerial.snappy.Snappy;

/**
 * Tests that Apache Kafka and Castellan write identical log files for the same records, with
 * producers of several Kafka releases. It covers batches that the broker up-converts, stores as
 * sent, or recompresses.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
class LogSegmentBytesParityTest {
  private static final long TIMESTAMP = 1_700_000_000_000L;
  private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");

  @ParameterizedTest
  @EnumSource(names = {"KAFKA_0_8_2_2", "KAFKA_0_10_2_2", "KAFKA_0_11_0_3", "KAFKA_3_9_2"})
  void logFilesAreByteIdenticalToApacheKafka(ApacheRelease writer, @TempDir Path root)
      throws Exception {
    SortedMap<String, byte[]> expected =
        write(writer, LogSegmentBytesParityTest::startApache, root.resolve("apache"));
    SortedMap<String, byte[]> found =
        write(writer, SingleBroker::castellan, root.resolve("castellan"));
    assertEquals(expected.keySet(), found.keySet());
    assertTrue(expected.size() > 20, () -> "files: " + expected.keySet());
    List<String> different = new ArrayList<>();
    for (String name : expected.keySet()) {
      int position = Arrays.mismatch(expected.get(name), found.get(name));
      if (position >= 0) {
        different.add(name + " from byte " + position);
      }
    }
    assertEquals(List.of(), different);
  }

  /**
   * Starts Apache Kafka with Castellan's codec libraries, because compressed output differs between
   * library versions.
   */
  private static SingleBroker startApache(Path directory, List<String> brokerLines) {
    String codecs =
        Stream.of(Snappy.class, Zstd.class, LZ4Factory.class)
            .map(codecClass ->
                codecClass.getProtectionDomain().getCodeSource().getLocation().getPath())
            .collect(Collectors.joining(File.pathSeparator));
    List<String> jvm = new ArrayList<>(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
    jvm.addAll(List.of("-cp", codecs));
    return SingleBroker.apache(ApacheRelease.KAFKA_3_4_1, directory, brokerLines, jvm);
  }

  private static SortedMap<String, byte[]> write(
      ApacheRelease writer, BiFunction<Path, List<String>, SingleBroker> start, Path directory)
      throws Exception {
    Files.createDirectory(directory);
    List<String> codecs = writer.isAtLeast(2, 1) ? CODECS : CODECS.subList(0, 4);
    try (SingleBroker servers = start.apply(directory, List.of());
        ApacheCliToolRunner client = ApacheCliToolRunner.withTestClients(writer)) {
      List<String> arguments =
          new ArrayList<>(List.of(servers.bootstrap(), "r", String.valueOf(TIMESTAMP)));
      List<NewTopic> topics = new ArrayList<>();
      for (String codec : codecs) {
        topics.add(topic("sent-" + codec, "producer"));
        arguments.add("sent-" + codec + "=" + codec);
      }
      for (String codec : CODECS) {
        topics.add(topic("kept-" + codec, codec.equals("none") ? "uncompressed" : codec));
        arguments.add("kept-" + codec + "=" + (codec.equals("gzip") ? "none" : "gzip"));
      }
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers.bootstrap()))) {
        admin.createTopics(topics).all().get(60, TimeUnit.SECONDS);
      }
      CliToolResult run =
          client.run(DeterministicBatchProducer.class.getName(), arguments, List.of(), false);
      assertEquals(0, run.exitCode(), run::err);
    }
    return files(directory.resolve("kafka/logs"));
  }

  private static NewTopic topic(String name, String codec) {
    return new NewTopic(name, 1, (short) 1)
        .configs(
            Map.of(
                "compression.type", codec,
                "retention.ms", "-1",
                "segment.bytes", "100000",
                "index.interval.bytes", "1000"));
  }

  private static SortedMap<String, byte[]> files(Path logs) throws IOException {
    SortedMap<String, byte[]> found = new TreeMap<>();
    for (Path log : list(logs)) {
      if (log.getFileName().toString().matches("(sent|kept)-.*")) {
        for (Path file : list(log)) {
          String name = file.getFileName().toString();
          if (!name.equals("partition.metadata") && !name.startsWith("castellan.")) {
            found.put(log.getFileName() + "/" + name, Files.readAllBytes(file));
          }
        }
      }
    }
    return found;
  }

  private static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }
}
