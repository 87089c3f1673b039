package io.castellan.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Apache Kafka and ZooKeeper read config values literally, so an inline comment can become part of
 * a directory name. Checks that Castellan, whose parser is more lenient, keeps using such a
 * directory if it holds data.
 */
class ApacheValueFallbackTest {
  private static final String CONNECT = "zookeeper.connect=a:2181\n";

  @TempDir Path dir;

  @Test
  void usesExistingLogDirWhoseNameIncludesTrailingComment() throws IOException {
    String text = CONNECT + "log.dirs=@/data   # big disk, @/keep\n";
    assertEquals(List.of(dir.resolve("data")), broker(text).logs().dirs());

    brokerData("data   # big disk", 1, "c");
    brokerData("data", 1, "c");
    BrokerConfig config = broker(text);

    assertEquals(
        List.of(dir.resolve("data   # big disk"), dir.resolve("keep")), config.logs().dirs());
    assertWarns("line 2: log.dirs is read literally", config.report());
  }

  @Test
  void stripsInlineCommentFromLogDirsValue() throws IOException {
    brokerData("a", 1, "c");

    assertEquals(
        List.of(dir.resolve("a"), dir.resolve("b")),
        broker(CONNECT + "log.dirs=@/a,@/b # two\n").logs().dirs());
  }

  @Test
  void ignoresMalformedLogDirsLineIfApacheKafkaStoredDataElsewhere() throws IOException {
    brokerData("fallback", 1, "c");

    for (String hidden : List.of("\ufefflog.dirs=", "export log.dirs=", "log.dirs＝")) {
      BrokerConfig config = broker(hidden + "@/data\nlog.dir=@/fallback\n" + CONNECT);

      assertEquals(List.of(dir.resolve("fallback")), config.logs().dirs(), hidden);
      assertWarns("line 1: log.dirs is read literally", config.report());
    }
  }

  @Test
  void usesMalformedLogDirsLineIfDataElsewhereBelongsToAnotherBroker() throws IOException {
    brokerData("fallback", 1, "c");
    String hidden = "export log.dirs=@/data\nlog.dir=@/fallback\n";
    List<Path> intended = List.of(dir.resolve("data"));

    assertEquals(intended, broker(hidden + CONNECT + "broker.id=2\n").logs().dirs());
    assertEquals(intended, broker(hidden + "export " + CONNECT).logs().dirs());
    brokerData("data", 1, "another");
    assertEquals(intended, broker(hidden + CONNECT).logs().dirs());
  }

  @Test
  void ignoresBrokerIdAfterByteOrderMarkIfMetaPropertiesHasAnotherId() throws IOException {
    String text = "\ufeffbroker.id=7\nlog.dirs=@/data\n" + CONNECT;
    assertEquals(7, broker(text).identity().brokerId());
    brokerData("data", 7, "c");
    assertEquals(7, broker(text).identity().brokerId());

    brokerData("data", 1001, "c");
    BrokerConfig config = broker(text);

    assertEquals(-1, config.identity().brokerId(), "so the id in meta.properties is used");
    assertWarns("already belong to broker 1001", config.report());
  }

  @Test
  void usesExistingLogDirectoryWhoseNameContainsUnexpandedVariable() throws IOException {
    brokerData("${HOME}", 1, "c");

    BrokerConfig config = broker(CONNECT + "log.dirs=@/${HOME}\n");

    assertEquals(List.of(dir.resolve("${HOME}")), config.logs().dirs());
    assertWarns("line 2: log.dirs contains the variable ${HOME}", config.report());
  }

  @Test
  void stripsCommentFromChrootButRemembersUnstrippedValue() throws IOException {
    BrokerConfig config = broker("zookeeper.connect=a:2181/kafka  # our zk\n");

    assertEquals("/kafka", config.zooKeeper().chroot());
    assertEquals(
        "/kafka  # our zk",
        Objects.requireNonNull(config.withLiteralChroot()).zooKeeper().chroot());
    assertNull(broker("zookeeper.connect=a：2181/kafka\n").withLiteralChroot());
  }

  @Test
  void detectsWhenApacheKafkaWouldReadChrootFromInlineComment() throws IOException {
    for (String connect :
        List.of("a:2181 # not /old", "a:2181 # was b:2181/old", "a:2181,b:2181 # not /old")) {
      assertNull(broker("zookeeper.connect=" + connect).withLiteralChroot(), connect);
    }
    for (String connect :
        List.of("a:2181,b:2181 # was c:2181/old", "[::1]:2181,b:2181 # was: c/old")) {
      BrokerConfig literal = broker("zookeeper.connect=" + connect).withLiteralChroot();

      assertEquals("/old", Objects.requireNonNull(literal).zooKeeper().chroot(), connect);
    }
  }

  @Test
  void findsExistingDataDirWhoseNonAsciiCharactersBecameQuestionMarks() throws IOException {
    String text = "clientPort=1\ndataDir=@/zk #数据\n";
    Path created = Files.createDirectories(dir.resolve("zk #??????/version-2"));
    assertEquals(dir.resolve("zk"), zoo(text).disk().dataDir());

    Files.createFile(created.resolve("log.1"));

    assertEquals(created.getParent(), zoo(text).disk().dataDir());
    assertWarns("line 2: dataDir is read literally", zoo(text).report());
  }

  @Test
  void usesExistingDataDirWhoseNameIncludesTrailingComment() throws IOException {
    String text = "clientPort=1\ndataDir=@/zk # data\n";
    assertEquals(dir.resolve("zk"), zoo(text).disk().dataDir());

    Files.createDirectories(dir.resolve("zk # data/version-2"));

    assertEquals(dir.resolve("zk # data"), zoo(text).disk().dataDir());
    assertWarns("line 2: dataDir is read literally", zoo(text).report());
  }

  @Test
  void usesExistingDataDirWhoseUtf8NameWasDecodedAsLatin1() throws IOException {
    assumeTrue("UTF-8".equals(System.getProperty("sun.jnu.encoding")), "needs a UTF-8 locale");
    String text = "clientPort=1\ndataDir=@/数据\n";
    assertEquals(dir.resolve("数据"), zoo(text).disk().dataDir());

    Path misread = dir.resolve(new String("数据".getBytes(UTF_8), ISO_8859_1));
    Files.createDirectories(misread.resolve("version-2"));

    assertEquals(misread, zoo(text).disk().dataDir());
  }

  @Test
  void ignoresDataLogDirLineWithByteOrderMarkIfTxnLogsAreInDataDir() throws IOException {
    String text = "\ufeffdataLogDir=@/log\nclientPort=1\ndataDir=@/zk\n";
    Path data = Files.createDirectories(dir.resolve("zk/version-2"));
    Files.createFile(data.resolve("snapshot.0"));
    assertEquals(dir.resolve("log"), zoo(text).disk().dataLogDir());

    Files.createFile(data.resolve("log.1"));

    assertEquals(dir.resolve("zk"), zoo(text).disk().dataLogDir());
  }

  private void brokerData(String name, int brokerId, String clusterId) throws IOException {
    Files.writeString(
        Files.createDirectories(dir.resolve(name)).resolve("meta.properties"),
        "version=0\nbroker.id=" + brokerId + "\ncluster.id=" + clusterId + "\n");
  }

  private static void assertWarns(String part, KeyReport report) {
    assertTrue(
        report.warnings().stream().anyMatch(line -> line.contains(part)),
        report.warnings()::toString);
  }

  private BrokerConfig broker(String text) throws IOException {
    return BrokerConfig.load(write(text), List.of());
  }

  private ZooCfg zoo(String text) throws IOException {
    return ZooCfg.load(write(text), Map.of());
  }

  /** Writes a config file, replacing @ with the test's directory. */
  private Path write(String text) throws IOException {
    return Files.writeString(dir.resolve("config"), text.replace("@", dir.toString()));
  }
}
