package io.castellan.compat.harness;

import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;

/**
 * A ZooKeeper server and a single broker: two Apache processes, or one Castellan node.
 *
 * @param zooKeeper the server that serves the ZooKeeper protocol
 * @param kafka the server that serves the Kafka protocol; for Castellan, the same one
 * @param startTime the time from the first process's start until both protocols responded
 */
public record SingleBroker(
    TestServer zooKeeper, TestServer kafka, int zooKeeperPort, int kafkaPort, Duration startTime)
    implements AutoCloseable {

  /**
   * Starts Apache ZooKeeper 3.9.6 and Apache Kafka 3.4.1, using any existing data in {@code
   * directory}.
   */
  public static SingleBroker apache(Path directory, List<String> brokerLines) {
    return apache(ApacheRelease.KAFKA_3_4_1, directory, brokerLines);
  }

  /** Starts Apache ZooKeeper 3.9.6 and the given Apache Kafka release. */
  public static SingleBroker apache(ApacheRelease kafka, Path directory, List<String> brokerLines) {
    return apache(kafka, directory, brokerLines, JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
  }

  /** Starts the Apache servers with the given JVM options for the broker. */
  public static SingleBroker apache(
      ApacheRelease kafka, Path directory, List<String> brokerLines, List<String> jvm) {
    return startApache(
        kafka, directory, brokerLines, JavaCommandBuilder.LIGHTWEIGHT_OPTIONS, jvm, Runnable::run);
  }

  /**
   * Starts the Apache servers with the given JVM options, in parallel for the shortest start time.
   */
  public static SingleBroker apacheInParallel(
      ApacheRelease kafka,
      Path directory,
      List<String> brokerLines,
      List<String> zooKeeperJvm,
      List<String> kafkaJvm) {
    return startApache(
        kafka, directory, brokerLines, zooKeeperJvm, kafkaJvm, ForkJoinPool.commonPool());
  }

  /**
   * Tests start ZooKeeper first. It neither serves nor closes a connection that it accepts just
   * before it creates its database, and the broker gives up after one such attempt.
   *
   * <p>In {@link MetadataMode KRaft mode}, starts Apache Kafka alone, and 3.9 in place of an older
   * release, because it has both KRaft and the old protocol versions.
   */
  private static SingleBroker startApache(
      ApacheRelease kafkaRelease,
      Path directory,
      List<String> brokerLines,
      List<String> zooKeeperJvm,
      List<String> kafkaJvm,
      Executor zooKeeperStarter) {
    int zooKeeperPort = FreePorts.free();
    int kafkaPort = FreePorts.free();
    if (MetadataMode.isKraft()) {
      Path properties =
          ApacheServerLauncher.serverProperties(
              subdirectory(directory, "kafka"),
              kafkaPort,
              "127.0.0.1:" + zooKeeperPort,
              brokerLines);
      KafkaServer server =
          kafkaRelease.isAtLeast(4, 0) ? KafkaServer.APACHE_4_4 : KafkaServer.APACHE_3_9;
      TestServer node = KraftStandIn.combined(server, properties, kafkaPort, kafkaJvm);
      return new SingleBroker(node, node, zooKeeperPort, kafkaPort, node.startTime());
    }
    long startNanos = System.nanoTime();
    CompletableFuture<TestServer> zooKeeperStart =
        CompletableFuture.supplyAsync(
            () ->
                ApacheServerLauncher.zooKeeper(
                    ApacheRelease.ZOOKEEPER_3_9_6,
                    subdirectory(directory, "zookeeper"),
                    zooKeeperPort,
                    List.of(),
                    zooKeeperJvm),
            zooKeeperStarter);
    try {
      TestServer kafka =
          ApacheServerLauncher.kafka(
              kafkaRelease,
              subdirectory(directory, "kafka"),
              kafkaPort,
              "127.0.0.1:" + zooKeeperPort,
              brokerLines,
              kafkaJvm);
      return new SingleBroker(
          zooKeeperStart.join(),
          kafka,
          zooKeeperPort,
          kafkaPort,
          Duration.ofNanos(System.nanoTime() - startNanos));
    } catch (RuntimeException e) {
      zooKeeperStart.join().close();
      throw e;
    }
  }

  /**
   * Starts an Apache Kafka broker in KRaft mode. No ZooKeeper server is started, so the ZooKeeper
   * port must not be used.
   */
  public static SingleBroker kraft(ApacheRelease release, Path directory, List<String> jvm) {
    int kafkaPort = FreePorts.free();
    int controllerPort = FreePorts.free();
    TestServer process =
        ApacheServerLauncher.kraft(
            release, subdirectory(directory, "kafka"), kafkaPort, controllerPort, jvm);
    return new SingleBroker(process, process, controllerPort, kafkaPort, process.startTime());
  }

  /**
   * Starts Castellan with the same config files and directories that the Apache servers would use.
   * With {@code castellan.subject=stock}, starts the Apache servers instead; see {@link
   * CastellanLauncher}.
   */
  public static SingleBroker castellan(Path directory, List<String> brokerLines) {
    return castellan(directory, brokerLines, JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
  }

  /** Starts Castellan with the given JVM options. */
  public static SingleBroker castellan(Path directory, List<String> brokerLines, List<String> jvm) {
    if (CastellanLauncher.USE_APACHE && MetadataMode.isZooKeeper()) {
      return startApache(
          ApacheRelease.KAFKA_3_4_1, directory, brokerLines, jvm, jvm, Runnable::run);
    }
    return castellan(directory, FreePorts.free(), FreePorts.free(), brokerLines, jvm);
  }

  /** Starts Castellan on the given ports. */
  public static SingleBroker castellan(
      Path directory,
      int zooKeeperPort,
      int kafkaPort,
      List<String> brokerLines,
      List<String> jvm) {
    TestServer process =
        CastellanLauncher.combined(directory, zooKeeperPort, kafkaPort, brokerLines, jvm);
    return new SingleBroker(process, process, zooKeeperPort, kafkaPort, process.startTime());
  }

  /**
   * Returns the directory for ZooKeeper's or the broker's files. {@link CastellanLauncher#combined}
   * uses the same layout.
   */
  static Path subdirectory(Path directory, String component) {
    try {
      return Files.createDirectories(directory.resolve(component));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the address for {@code --bootstrap-server}. */
  public String bootstrap() {
    return "127.0.0.1:" + kafkaPort;
  }

  /** Returns the address for {@code --zookeeper}. */
  public String connect() {
    return "127.0.0.1:" + zooKeeperPort;
  }

  /** Stops the broker first, so that it can close its ZooKeeper session. */
  @Override
  public void close() {
    try (zooKeeper) {
      kafka.close();
    }
  }
}
