package io.castellan.server.tool.migrate;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.dynamic.DynamicConfigPasswordCipher;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.kraft.image.MetadataReplay;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.kafka.raft.SnapshotReader;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.RaftBatch;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The files and znodes of a stopped cluster, written as Apache Kafka 3.9 writes them. */
final class StoredCluster {
  static final String ID = "kyB5lxIgSUCAbgUONs96Cg";
  static final Uuid ORDERS = Uuid.parse("XUo1m4xNSOWSw1kmZuIfKw");
  static final String SECRET = "password.encoder.secret=first";
  static final String PASSWORD_KEY = "listener.name.internal.ssl.key.password";
  static final String CREDENTIAL =
      "salt=c2FsdA==,stored_key=c3RvcmVk,server_key=c2VydmVy,iterations=4096";

  private StoredCluster() {}

  /**
   * Returns the znodes. Broker 1 last led orders-0, orders-1 is being reassigned, orders-2 never
   * had a leader, old has no topic id, and doomed is marked for deletion.
   */
  static Map<String, byte[]> znodes() {
    String password = encrypt(SECRET, "hidden");
    return parse(
        """
        /cluster/id {"version":"1","id":"%s"}
        /controller_epoch 4
        /brokers/ids -
        /brokers/topics/orders {"partitions":{"0":[2,1],"1":[1,2],"2":[1]},"topic_id":"%s","adding_replicas":{"1":[1]},"removing_replicas":{"1":[2]},"version":3}
        /brokers/topics/orders/partitions/0/state {"controller_epoch":4,"leader":1,"version":1,"leader_epoch":7,"isr":[2,1]}
        /brokers/topics/orders/partitions/1/state {"controller_epoch":4,"leader":-1,"version":1,"leader_epoch":3,"isr":[2]}
        /brokers/topics/old {"version":1,"partitions":{"0":[1]}}
        /brokers/topics/old/partitions/0/state {"controller_epoch":1,"leader":1,"version":1,"leader_epoch":0,"isr":[1]}
        /brokers/topics/doomed {"version":1,"partitions":{"0":[1]}}
        /admin/delete_topics/doomed -
        /admin/reassign_partitions {"version":1,"partitions":[{"topic":"old","partition":0,"replicas":[2]}]}
        /config/topics/orders {"version":1,"config":{"retention.ms":"1000","segment.bytes":"50000"}}
        /config/topics/doomed {"version":1,"config":{"retention.ms":"5"}}
        /config/brokers/<default> {"version":1,"config":{"log.retention.ms":"9000"}}
        /config/brokers/1 {"version":1,"config":{"%s":"%s","advertised.listeners":"INTERNAL://moved:9092"}}
        /config/users/a%%20b {"version":1,"config":{"SCRAM-SHA-256":"%s","producer_byte_rate":"1024"}}
        /config/users/<default>/clients/app {"version":1,"config":{"request_percentage":"12.5"}}
        /config/clients/app {"version":1,"config":{"consumer_byte_rate":"2048","remark":"not a number"}}
        /config/ips/10.1.1.1 {"version":1,"config":{"connection_creation_rate":"5"}}
        /config/groups/readers {"version":1,"config":{"consumer.session.timeout.ms":"50000"}}
        /config/client-metrics/all {"version":1,"config":{"interval.ms":"1000"}}
        /kafka-acl/Topic/orders {"version":1,"acls":[{"principal":"User:eve","permissionType":"Deny","host":"*","operation":"Read"}]}
        /kafka-acl-extended/prefixed/Group/app- {"version":1,"acls":[{"principal":"User:bob","permissionType":"Allow","host":"*","operation":"Read"}]}
        /delegation_token/tokens/acZleshkSeK4NkMvJwVIRA {"version":3,"owner":"User%%3Aadmin","tokenRequester":"User%%3Aadmin","renewers":["User%%3Abob"],"issueTimestamp":1,"maxTimestamp":3,"expiryTimestamp":2,"tokenId":"acZleshkSeK4NkMvJwVIRA"}
        /latest_producer_id_block {"version":1,"broker":1,"block_start":"2000","block_end":"2999"}
        /consumers/legacy/offsets/old/0 17
        """
            .formatted(ID, ORDERS, PASSWORD_KEY, password, CREDENTIAL));
  }

  /** Parses lines of a path and its data. */
  static Map<String, byte[]> parse(String lines) {
    return lines
        .lines()
        .map(line -> line.split(" ", 2))
        .collect(Collectors.toMap(line -> line[0], line -> line[1].getBytes(UTF_8)));
  }

  static DynamicConfigPasswordCipher cipher(String secretLine) {
    String[] secret = secretLine.split("=", 2);
    return DynamicConfigPasswordCipher.of(
        ServerPropertiesParser.of(
            Map.of(secret[0], secret[1], "password.encoder.iterations", "1024")));
  }

  static String encrypt(String secretLine, String password) {
    return requireNonNull(
        cipher(secretLine).encode(Map.of(PASSWORD_KEY, password), Map.of()).get(PASSWORD_KEY));
  }

  /** Writes a broker's logs into {@code home/logs}, and returns its server.properties. */
  static Path writeBroker(Path home, int id, String version, String... config) throws IOException {
    Path logs = Files.createDirectories(home.resolve("logs"));
    Files.writeString(
        logs.resolve("meta.properties"),
        "#\nbroker.id=%d\nversion=%s\ncluster.id=%s\n".formatted(id, version, ID));
    Files.createFile(logs.resolve(".lock"));
    for (String log :
        id == 1 ? List.of("orders-0", "old-0", "doomed-0") : List.of("orders-0", "orders-1")) {
      Path directory = Files.createDirectory(logs.resolve(log));
      if (log.startsWith("orders")) {
        Files.writeString(
            directory.resolve("partition.metadata"), "version: 0\ntopic_id: " + ORDERS);
      }
    }
    Files.writeString(logs.resolve("orders-0/leader-epoch-checkpoint"), "0\n1\n7 0\n");
    List<String> lines = new ArrayList<>(List.of("# Broker " + id, "log.dirs=" + logs));
    lines.addAll(List.of(config));
    return Files.write(home.resolve("server.properties"), lines);
  }

  /** Loads the snapshot that a node has in {@code logs}. */
  static MetadataImage image(Path logs) throws IOException {
    MetadataReplay replay = new MetadataReplay(ID);
    Path snapshot = snapshot(logs);
    try (SnapshotReader values = SnapshotReader.open(snapshot)) {
      replay.loadSnapshot(end(snapshot).offset(), values);
    }
    return replay.image();
  }

  static Path snapshot(Path logs) throws IOException {
    List<Path> found =
        DataDirectory.list(logs.resolve(SnapshotFile.DIRECTORY)).stream()
            .filter(file -> file.toString().endsWith(".checkpoint"))
            .toList();
    assertEquals(1, found.size(), found::toString);
    return found.get(0);
  }

  private static OffsetAndEpoch end(Path snapshot) {
    return requireNonNull(SnapshotFile.parse(snapshot.getFileName().toString()));
  }

  /** Gives a converted node a metadata log, as a run in KRaft mode does. */
  static void appendLog(Path logs, List<MetadataRecord> records) throws IOException {
    Path snapshot = snapshot(logs);
    long offset = end(snapshot).offset();
    List<byte[]> values =
        records.stream().map(record -> MetadataVersion.LATEST.versioned(record).encode()).toList();
    Files.write(
        snapshot.resolveSibling("%020d.log".formatted(offset)),
        ByteBufUtil.getBytes(RaftBatch.ofValues(offset, 2, 0, values).encode()));
  }

  /** Returns the files below a directory, without what differs from one conversion to the next. */
  static Map<String, String> files(Path root) throws IOException {
    Map<String, String> files = new TreeMap<>();
    try (Stream<Path> all = Files.walk(root)) {
      for (Path file : all.toList()) {
        String text = "";
        if (Files.isRegularFile(file)) {
          // ZooKeeper's logs are preallocated.
          try (InputStream in = Files.newInputStream(file)) {
            text = new String(in.readNBytes(1 << 14), ISO_8859_1);
          }
        }
        if (file.toString().endsWith(".checkpoint")) {
          try (SnapshotReader values = SnapshotReader.open(file)) {
            StringBuilder hex = new StringBuilder();
            values.forEachRemaining(value -> hex.append(HexFormat.of().formatHex(value)));
            text = hex.toString();
          }
        }
        files.put(
            root.relativize(file).toString().replaceAll("\\.[0-9a-f]{32}-delete", ""),
            text.replaceAll("directory.id=.*", "").replace(root.toString(), ""));
      }
    }
    return files;
  }
}
