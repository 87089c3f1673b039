package io.castellan.server.kafka.format;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.kafka.protocol.metadata.FeatureLevelRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.UserScramCredentialRecord;
import io.castellan.kafka.protocol.metadata.VersionedRecord;
import io.castellan.server.auth.ScramCredential;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.kafka.raft.SnapshotFile;
import io.castellan.server.kafka.raft.SnapshotReader;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.Unpooled;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The records with which the first controller starts an empty metadata log: the features, {@code
 * metadata.version} first, and SCRAM users.
 *
 * <p>Apache Kafka 4.4 keeps them in the snapshot at offset 0, and earlier releases in {@code
 * bootstrap.checkpoint}.
 */
public record BootstrapRecords(List<MetadataRecord> records) {
  /**
   * Returns the records of a new cluster.
   *
   * @param levels the features that do not get their default level
   * @param users the credentials as {@link ScramCredential#text}, by user and mechanism
   */
  public static BootstrapRecords of(
      MetadataVersion version, Map<Feature, Short> levels, Map<String, Map<String, String>> users) {
    List<MetadataRecord> records = new ArrayList<>();
    records.add(new FeatureLevelRecord(MetadataVersion.FEATURE_NAME, version.level()));
    Map<String, Short> byName = new TreeMap<>();
    for (Feature feature : Feature.values()) {
      short level = levels.getOrDefault(feature, feature.defaultLevel(version));
      if (level > 0 && feature != Feature.KRAFT_VERSION) {
        byName.put(feature.featureName(), level);
      }
    }
    byName.forEach((name, level) -> records.add(new FeatureLevelRecord(name, level)));
    users.forEach((user, credentials) ->
        credentials.forEach((mechanism, text) -> records.add(scram(user, mechanism, text))));
    return new BootstrapRecords(List.copyOf(records));
  }

  private static UserScramCredentialRecord scram(String user, String mechanism, String text) {
    ScramCredential credential = ScramCredential.parse(text);
    return new UserScramCredentialRecord(
        user,
        Objects.requireNonNull(ScramHash.forMechanismName(mechanism)).code(),
        Bytes.wrap(credential.salt()),
        Bytes.wrap(credential.storedKey()),
        Bytes.wrap(credential.serverKey()),
        credential.iterations());
  }

  /**
   * Reads the records of a formatted metadata directory. If it has none, as on a broker-only node,
   * returns the default features of the latest version, as Apache Kafka does.
   *
   * @throws StorageException if a file is damaged, or has a record or level that is not known
   */
  public static BootstrapRecords read(Path metadataDir) {
    for (Path file : List.of(snapshot(metadataDir), checkpoint(metadataDir))) {
      if (!Files.exists(file)) {
        continue;
      }
      List<MetadataRecord> records = new ArrayList<>();
      try (SnapshotReader reader = SnapshotReader.open(file)) {
        reader.forEachRemaining(
            value -> records.add(VersionedRecord.decode(Unpooled.wrappedBuffer(value)).record()));
        if (!records.isEmpty()) {
          BootstrapRecords bootstrap = new BootstrapRecords(List.copyOf(records));
          var _ = List.of(bootstrap.metadataVersion(), bootstrap.scramUsers());
          return bootstrap;
        }
      } catch (DecodeException | IllegalStateException e) {
        throw StorageException.corrupt(
            file,
            e.getMessage()
                + ". If the node has never run, move its directories away, and format new ones with Castellan's kafka-storage.sh");
      }
    }
    return of(MetadataVersion.LATEST, Map.of(), Map.of());
  }

  /** Returns the path of the snapshot at offset 0. */
  public static Path snapshot(Path metadataDir) {
    return SnapshotFile.path(metadataDir.resolve(SnapshotFile.DIRECTORY), OffsetAndEpoch.ZERO);
  }

  /** Returns the path of {@code bootstrap.checkpoint}. */
  public static Path checkpoint(Path directory) {
    return directory.resolve("bootstrap.checkpoint");
  }

  /** Returns the metadata version that the records set. */
  public MetadataVersion metadataVersion() {
    for (MetadataRecord record : records) {
      if (record instanceof FeatureLevelRecord feature
          && feature.name().equals(MetadataVersion.FEATURE_NAME)) {
        MetadataVersion version = MetadataVersion.forLevel(feature.featureLevel());
        if (version == null) {
          throw new IllegalStateException(
              "unsupported metadata.version level " + feature.featureLevel());
        }
        return version;
      }
    }
    throw new IllegalStateException("no record sets metadata.version");
  }

  /** Returns the credentials as {@link ScramCredential#text}, by user and mechanism. */
  public Map<String, Map<String, String>> scramUsers() {
    Map<String, Map<String, String>> users = new TreeMap<>();
    for (MetadataRecord record : records) {
      if (record instanceof UserScramCredentialRecord user) {
        ScramHash hash = ScramHash.forCode(user.mechanism());
        if (hash == null) {
          throw new IllegalStateException("unknown SCRAM mechanism " + user.mechanism());
        }
        ScramCredential credential =
            new ScramCredential(
                user.salt().toByteArray(),
                user.storedKey().toByteArray(),
                user.serverKey().toByteArray(),
                user.iterations());
        users
            .computeIfAbsent(user.name(), name -> new TreeMap<>())
            .put(hash.mechanism(), credential.text());
      }
    }
    return users;
  }

  List<byte[]> values() {
    MetadataVersion version = metadataVersion();
    return records.stream().map(record -> version.versioned(record).encode()).toList();
  }
}
