package io.castellan.server.kafka.kraft.image;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.FeatureLevelRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.PartitionRecord;
import io.castellan.kafka.protocol.metadata.ProducerIdsRecord;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.kafka.protocol.metadata.TopicRecord;
import io.castellan.kafka.protocol.metadata.ZkMigrationStateRecord;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.ReplicaDetails;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Lists the records that rebuild an image, in the order of Apache Kafka's snapshots. */
public final class ImageRecords {
  private ImageRecords() {}

  /** Returns the records. They are made as they are read, one topic at a time. */
  public static Stream<MetadataRecord> of(MetadataImage image) {
    MetadataVersion version = image.version();
    List<Stream<MetadataRecord>> parts =
        List.of(
            features(image),
            image.brokers().values().stream().map(broker -> broker(broker, version)),
            image.controllers().values().stream().map(MetadataRecord.class::cast),
            image.cluster().topics().values().stream().flatMap(topic -> topic(topic, version)),
            image
                .cluster()
                .configEntities()
                .flatMap(entity ->
                    EntityConfigs.records(entity, Map.of(), image.cluster().config(entity))
                        .stream()),
            image.nextProducerId() == 0
                ? Stream.empty()
                : Stream.of(new ProducerIdsRecord(-1, -1, image.nextProducerId())),
            image.acls().byPattern().entrySet().stream()
                .flatMap(acls ->
                    acls.getValue().entrySet().stream()
                        .map(
                            acl -> AclRecords.record(acl.getKey(), acls.getKey(), acl.getValue()))),
            image.tokens().values().stream().map(TokenRecords::record));
    // Unlike flatMap, concat does not buffer a whole part when it is iterated.
    return parts.stream().reduce(Stream::concat).orElseThrow();
  }

  private static Stream<MetadataRecord> features(MetadataImage image) {
    List<MetadataRecord> records = new ArrayList<>();
    records.add(new FeatureLevelRecord(MetadataVersion.FEATURE_NAME, image.version().level()));
    new TreeMap<>(image.cluster().features().levels())
        .forEach((name, level) -> {
          if (!name.equals(MetadataVersion.FEATURE_NAME)) {
            records.add(new FeatureLevelRecord(name, level.shortValue()));
          }
        });
    if (image.migrationState() != 0) {
      records.add(new ZkMigrationStateRecord(image.migrationState()));
    }
    return records.stream();
  }

  /** Returns a registration without the fields that the version lacks. */
  public static MetadataRecord broker(RegisterBrokerRecord broker, MetadataVersion version) {
    return new RegisterBrokerRecord(
        broker.brokerId(),
        broker.isMigratingZkBroker(),
        broker.incarnationId(),
        broker.brokerEpoch(),
        broker.endPoints(),
        broker.features(),
        broker.rack(),
        broker.fenced(),
        broker.inControlledShutdown(),
        version.hasDirectories() ? broker.logDirs() : List.of(),
        version.hasCordonedDirs() ? broker.cordonedLogDirs() : null);
  }

  private static Stream<MetadataRecord> topic(TopicImage topic, MetadataVersion version) {
    return Stream.concat(
        Stream.of(new TopicRecord(topic.name(), topic.id())),
        topic.partitions().stream().map(partition -> partition(topic.id(), partition, version)));
  }

  /** Returns the record of a partition, without the fields that the version lacks. */
  public static PartitionRecord partition(
      Uuid topicId, PartitionImage partition, MetadataVersion version) {
    ReplicaDetails details = partition.details();
    return new PartitionRecord(
        partition.partition(),
        topicId,
        partition.replicas(),
        partition.isr(),
        details.removing(),
        details.adding(),
        partition.leader(),
        (byte) (details.recovering() ? 1 : 0),
        partition.leaderEpoch(),
        partition.partitionEpoch(),
        version.hasDirectories() ? DirectoryIds.of(partition) : List.of(),
        details.eligible().isEmpty() ? null : details.eligible(),
        details.lastKnownEligible().isEmpty() ? null : details.lastKnownEligible());
  }
}
