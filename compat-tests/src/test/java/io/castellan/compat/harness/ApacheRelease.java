package io.castellan.compat.harness;

import io.castellan.testing.CompatibilityMatrix;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A published release of Apache ZooKeeper, Kafka or Curator, defined by the jars on its class path.
 *
 * <p>The jars are listed in {@code releases/<id>.jars} instead of being resolved from a POM. Tests
 * are therefore reproducible, and nothing is downloaded if the local repository has the jars.
 */
public enum ApacheRelease {
  ZOOKEEPER_3_4_14("zookeeper", "3.4.14"),
  ZOOKEEPER_3_5_7("zookeeper", "3.5.7"),
  ZOOKEEPER_3_5_10("zookeeper", "3.5.10"),
  ZOOKEEPER_3_6_3("zookeeper", "3.6.3"),
  ZOOKEEPER_3_6_4("zookeeper", "3.6.4"),
  ZOOKEEPER_3_8_6("zookeeper", "3.8.6"),
  ZOOKEEPER_3_9_6("zookeeper", "3.9.6"),
  KAFKA_0_8_2_2("kafka", "0.8.2.2"),
  KAFKA_0_9_0_1("kafka", "0.9.0.1"),
  /**
   * Kafka 0.10.0.1. Its clients query the broker's API versions, but cannot fall back to an older
   * version of an API.
   */
  KAFKA_0_10_0_1("kafka", "0.10.0.1"),
  KAFKA_0_10_2_2("kafka", "0.10.2.2"),
  KAFKA_0_11_0_3("kafka", "0.11.0.3"),
  KAFKA_1_1_1("kafka", "1.1.1"),
  KAFKA_2_0_1("kafka", "2.0.1"),
  KAFKA_2_7_0("kafka", "2.7.0"),
  KAFKA_2_7_2("kafka", "2.7.2"),
  KAFKA_3_4_1("kafka", "3.4.1"),
  KAFKA_3_9_2("kafka", "3.9.2"),
  /** Kafka 4.0.1, without the tools that are not in the server's jars. */
  KAFKA_4_0_1("kafka", "4.0.1"),

  /**
   * Kafka 4.4.0, the latest release of the clients and the broker. Its class path has the
   * command-line tools of 4.3.1.
   */
  KAFKA_4_4_0("kafka", "4.4.0"),
  /** The tools of Kafka 4.4.0, without the server. */
  TOOLS_4_4_0("tools", "4.4.0"),
  /** The remote storage plug-in of Kafka 4.4.0's own tests, without the server. */
  STORAGE_FIXTURES_4_4_0("storage-fixtures", "4.4.0"),
  /** Aiven's remote storage plug-in for Apache Kafka. */
  AIVEN_1_0_0("aiven", "1.0.0"),
  /** Strimzi's OAuth plug-ins for Apache Kafka. */
  STRIMZI_OAUTH_0_18_1("strimzi-oauth", "0.18.1"),
  /** Kafka Streams, with the client library of the same release. */
  STREAMS_2_7_2("streams", "2.7.2"),
  STREAMS_3_4_1("streams", "3.4.1"),
  STREAMS_3_9_2("streams", "3.9.2"),
  STREAMS_4_4_0("streams", "4.4.0"),
  /** Kafka Connect, with its file connectors and MirrorMaker 2. */
  CONNECT_2_7_2("connect", "2.7.2"),
  CONNECT_3_4_1("connect", "3.4.1"),
  CONNECT_3_9_2("connect", "3.9.2"),
  CONNECT_4_3_1("connect", "4.3.1"),
  CONNECT_4_4_0("connect", "4.4.0"),
  /** Apache Curator 5.9.0, running on the ZooKeeper 3.9.6 client. */
  CURATOR_5_9_0("curator", "5.9.0");

  private final String product;
  private final String version;

  ApacheRelease(String product, String version) {
    this.product = product;
    this.version = version;
  }

  /**
   * Returns the ZooKeeper releases to test, oldest first. 3.8 is similar to 3.9, so it is tested
   * only with {@code mvn -Pfull-matrix}.
   */
  public static List<ApacheRelease> zookeeper() {
    return CompatibilityMatrix.isFull()
        ? List.of(
            ZOOKEEPER_3_4_14, ZOOKEEPER_3_5_7, ZOOKEEPER_3_6_3, ZOOKEEPER_3_8_6, ZOOKEEPER_3_9_6)
        : List.of(ZOOKEEPER_3_4_14, ZOOKEEPER_3_5_7, ZOOKEEPER_3_6_3, ZOOKEEPER_3_9_6);
  }

  /** Returns the Kafka Connect releases to test, oldest first. */
  public static List<ApacheRelease> connect() {
    return List.of(CONNECT_2_7_2, CONNECT_3_4_1, CONNECT_3_9_2, CONNECT_4_3_1, CONNECT_4_4_0);
  }

  /**
   * Returns the ZooKeeper releases whose zkCli is tested: the last of each release line still in
   * use, plus 3.5.7 and 3.6.3 with {@code mvn -Pfull-matrix}.
   */
  public static List<ApacheRelease> zooKeeperShells() {
    List<ApacheRelease> releases =
        new ArrayList<>(
            List.of(
                ZOOKEEPER_3_4_14,
                ZOOKEEPER_3_5_10,
                ZOOKEEPER_3_6_4,
                ZOOKEEPER_3_8_6,
                ZOOKEEPER_3_9_6));
    if (CompatibilityMatrix.isFull()) {
      releases.addAll(List.of(ZOOKEEPER_3_5_7, ZOOKEEPER_3_6_3));
    }
    return releases;
  }

  /**
   * Returns the Kafka releases whose clients are tested, oldest first: all of them with {@code mvn
   * -Pfull-matrix}, otherwise a sample. The consumer of 0.8 needs ZooKeeper.
   */
  public static List<ApacheRelease> kafkaClients() {
    List<ApacheRelease> releases =
        CompatibilityMatrix.isFull()
            ? List.of(
                KAFKA_0_8_2_2,
                KAFKA_0_9_0_1,
                KAFKA_0_10_0_1,
                KAFKA_0_10_2_2,
                KAFKA_0_11_0_3,
                KAFKA_1_1_1,
                KAFKA_2_0_1,
                KAFKA_2_7_2,
                KAFKA_3_4_1,
                KAFKA_3_9_2,
                KAFKA_4_4_0)
            : List.of(KAFKA_0_8_2_2, KAFKA_0_10_2_2, KAFKA_2_7_2, KAFKA_4_4_0);
    return MetadataMode.isKraft() ? releases.subList(1, releases.size()) : releases;
  }

  /**
   * Returns the Kafka releases whose tools are run against both Castellan and Apache Kafka, oldest
   * first: five with {@code mvn -Pfull-matrix}, otherwise two.
   */
  public static List<ApacheRelease> kafka() {
    return CompatibilityMatrix.isFull()
        ? List.of(KAFKA_2_7_0, KAFKA_2_7_2, KAFKA_3_4_1, KAFKA_3_9_2, KAFKA_4_4_0)
        : List.of(KAFKA_2_7_2, KAFKA_4_4_0);
  }

  /** Returns the version, such as {@code 3.4.1}. */
  public String version() {
    return version;
  }

  /**
   * Returns an id such as {@code kafka-3.4.1}, which names the release's jar list, directories and
   * log.
   */
  public String id() {
    return product + "-" + version;
  }

  /** Returns whether this release's version is at least {@code major.minor}. */
  public boolean isAtLeast(int major, int minor) {
    String[] parts = version.split("\\.", 3);
    int ownMajor = Integer.parseInt(parts[0]);
    return ownMajor > major || (ownMajor == major && Integer.parseInt(parts[1]) >= minor);
  }

  /**
   * Returns this release's jars in class path order, downloading any that are missing from the
   * local Maven repository.
   *
   * @throws IllegalStateException if the download fails; the message includes Maven's output
   */
  public List<Path> jars() {
    return LocalMavenRepository.INSTANCE.jars("releases/" + id() + ".jars");
  }

  /** Returns {@link #jars()} joined into a class path. */
  public String classPath() {
    return jars().stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
  }

  /**
   * Returns the JVM options that this release needs in addition to its class path.
   *
   * @param logLevel the level at which the release logs to standard error: {@code ERROR}, {@code
   *     WARN} or {@code INFO}
   */
  public List<String> jvmFlags(String logLevel) {
    List<String> flags = new ArrayList<>();
    flags.add("-Dcastellan.stock.log=" + logLevel);
    flags.add(
        "-Dlog4j.configuration=" + TestResourceLocator.file("logging/log4j.properties").toUri());
    flags.add(
        "-Dlog4j2.configurationFile="
            + TestResourceLocator.file("logging/log4j2.properties").toUri());
    flags.add(
        "-Dlogback.configurationFile=" + TestResourceLocator.file("logging/logback.xml").toUri());
    flags.add("-Dlog4j2.disableJmx=true");
    flags.add("-Dzookeeper.jmx.log4j.disable=true");
    if (this == ZOOKEEPER_3_4_14) {
      // Work around ZOOKEEPER-3779 with a hosts file. The 3.4.14 client takes the host name from
      // InetSocketAddress.toString(), which since JDK 14 ends in "/<unresolved>". The hosts file
      // resolves names with that suffix, so the client jar works unmodified.
      flags.add("-Djdk.net.hosts.file=" + TestResourceLocator.file("hosts-zookeeper-3.4.14"));
    }
    return flags;
  }

  /** Returns the JVM options that this release's Kafka clients need to log in with SASL. */
  public List<String> saslFlags() {
    return product.matches("kafka|connect|streams") && !isAtLeast(3, 9)
        ? List.of("-javaagent:" + BinScriptsFixture.agentJar())
        : List.of();
  }
}
