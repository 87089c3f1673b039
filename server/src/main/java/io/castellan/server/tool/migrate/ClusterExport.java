package io.castellan.server.tool.migrate;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.AccessControlEntryRecord;
import io.castellan.kafka.protocol.metadata.ClientQuotaRecord;
import io.castellan.kafka.protocol.metadata.ConfigRecord;
import io.castellan.kafka.protocol.metadata.DelegationTokenRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.PartitionRecord;
import io.castellan.kafka.protocol.metadata.TopicRecord;
import io.castellan.kafka.protocol.metadata.UserScramCredentialRecord;
import io.castellan.kafka.protocol.metadata.VersionedRecord;
import io.castellan.server.config.kraft.QuorumVoter;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.storage.DurableFileOps;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * Everything that the nodes of a cluster need for their conversion. Its file is a ZIP archive with
 * a properties file and the length-prefixed records.
 *
 * @param lastZxid tells which of two exports is newer
 * @param dynamicQuorum whether the voters are stored in the metadata log (KIP-853), and not in
 *     {@code controller.quorum.voters}
 * @param deletedTopics the topics that were marked for deletion, and have no records
 * @param staticKeys the dynamic configs that move to server.properties, as {@code BROKER_ID/key}
 */
record ClusterExport(
    String clusterId,
    long lastZxid,
    MetadataVersion version,
    List<QuorumVoter> voters,
    boolean dynamicQuorum,
    Set<String> deletedTopics,
    Map<String, String> staticKeys,
    List<MetadataRecord> records) {
  private static final String FORMAT = "1";
  private static final String PROPERTIES = "cluster.properties";
  private static final String RECORDS = "records";

  /**
   * Returns the snapshot's id. Offsets continue from ZooKeeper's zxids, so that broker epochs keep
   * increasing, and so that the later export wins an election if two were mixed up.
   */
  OffsetAndEpoch snapshotEnd() {
    return new OffsetAndEpoch(lastZxid + 1, 1);
  }

  /** Returns the records as values of the metadata log. */
  Iterable<byte[]> values() {
    return () -> records.stream().map(record -> version.versioned(record).encode()).iterator();
  }

  <T extends MetadataRecord> Stream<T> records(Class<T> type) {
    return records.stream().filter(type::isInstance).map(type::cast);
  }

  Map<TopicPartition, PartitionRecord> partitions() {
    Map<Uuid, String> names = new HashMap<>();
    records(TopicRecord.class).forEach(topic -> names.put(topic.topicId(), topic.name()));
    Map<TopicPartition, PartitionRecord> partitions = new TreeMap<>();
    for (PartitionRecord partition : records(PartitionRecord.class).toList()) {
      String topic = requireNonNull(names.get(partition.topicId()));
      partitions.put(new TopicPartition(topic, partition.partitionId()), partition);
    }
    return partitions;
  }

  String summary() {
    return "Cluster %s, metadata.version %s, voters %s: %s, %s, %s, %s, %s, %s, %s"
        .formatted(
            clusterId,
            version,
            votersText(),
            count(records(TopicRecord.class).count(), "topic"),
            count(records(PartitionRecord.class).count(), "partition"),
            count(records(ConfigRecord.class).count(), "config"),
            count(records(AccessControlEntryRecord.class).count(), "ACL"),
            count(records(ClientQuotaRecord.class).count(), "quota"),
            count(records(UserScramCredentialRecord.class).count(), "SCRAM credential"),
            count(records(DelegationTokenRecord.class).count(), "delegation token"));
  }

  String votersText() {
    return voters.stream().map(QuorumVoter::toString).collect(joining(","));
  }

  /** Writes a file that only its owner can read, because it holds passwords. */
  void write(Path file) throws IOException {
    Properties properties = new Properties();
    properties.putAll(staticKeys);
    properties.put("format", FORMAT);
    properties.put("cluster.id", clusterId);
    properties.put("last.zxid", Long.toString(lastZxid));
    properties.put("metadata.version", version.releaseName());
    properties.put("voters", votersText());
    properties.put("dynamic.quorum", Boolean.toString(dynamicQuorum));
    properties.put("deleted.topics", String.join(",", deletedTopics));
    // A temporary file has the permissions 600.
    Path unfinished = Files.createTempFile(file.toAbsolutePath().getParent(), "export", ".tmp");
    try (ZipOutputStream zip =
        new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(unfinished)))) {
      zip.putNextEntry(new ZipEntry(PROPERTIES));
      properties.store(zip, null);
      zip.putNextEntry(new ZipEntry(RECORDS));
      DataOutputStream out = new DataOutputStream(zip);
      for (byte[] value : values()) {
        out.writeInt(value.length);
        out.write(value);
      }
    }
    DurableFileOps.rename(unfinished, file);
  }

  static ClusterExport read(Path file) throws IOException {
    Properties properties = new Properties();
    ByteBuf values;
    try (ZipInputStream zip =
        new ZipInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
      properties.load(new ByteArrayInputStream(readEntry(zip, PROPERTIES)));
      values = Unpooled.wrappedBuffer(readEntry(zip, RECORDS));
    } catch (ZipException | EOFException e) {
      throw new MigrationException(
          "%s is damaged, or was not written by --export (%s). Copy it again",
          file, e.getMessage());
    }
    if (!FORMAT.equals(properties.getProperty("format"))) {
      throw new MigrationException("%s was written by another release. Export it again", file);
    }
    List<MetadataRecord> records = new ArrayList<>();
    while (values.isReadable()) {
      records.add(VersionedRecord.decode(values.readSlice(values.readInt())).record());
    }
    Map<String, String> staticKeys = new TreeMap<>();
    properties.stringPropertyNames().stream()
        .filter(key -> key.contains("/"))
        .forEach(key -> staticKeys.put(key, properties.getProperty(key)));
    return new ClusterExport(
        properties.getProperty("cluster.id"),
        Long.parseLong(properties.getProperty("last.zxid")),
        MetadataVersion.parse(properties.getProperty("metadata.version")),
        QuorumVoter.parseList(
            file.toString(), List.of(properties.getProperty("voters").split(",", -1))),
        Boolean.parseBoolean(properties.getProperty("dynamic.quorum")),
        Set.of(properties.getProperty("deleted.topics").split(",", -1)),
        staticKeys,
        records);
  }

  /** Reads the next entry to its end, at which its checksum is verified. */
  private static byte[] readEntry(ZipInputStream zip, String name) throws IOException {
    ZipEntry entry = zip.getNextEntry();
    if (entry == null || !entry.getName().equals(name)) {
      throw new ZipException("it has no " + name);
    }
    return zip.readAllBytes();
  }
}
