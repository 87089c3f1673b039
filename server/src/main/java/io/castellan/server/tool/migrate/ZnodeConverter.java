package io.castellan.server.tool.migrate;

import static io.castellan.server.kafka.metadata.PartitionImage.NO_LEADER;
import static java.util.Objects.requireNonNullElse;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.kafka.protocol.metadata.FeatureLevelRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.PartitionRecord;
import io.castellan.kafka.protocol.metadata.ProducerIdsRecord;
import io.castellan.kafka.protocol.metadata.TopicRecord;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.config.Settings;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.dynamic.DynamicConfigPasswordCipher;
import io.castellan.server.config.dynamic.StoredConfigs;
import io.castellan.server.config.kraft.QuorumVoter;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.kraft.image.AclRecords;
import io.castellan.server.kafka.kraft.image.DirectoryIds;
import io.castellan.server.kafka.kraft.image.EntityConfigs;
import io.castellan.server.kafka.kraft.image.TokenRecords;
import io.castellan.server.kafka.metadata.ClusterFeatures;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.metadata.TopicAssignment;
import io.castellan.server.kafka.security.runtime.LegacyScramCredentials;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.server.kafka.zk.data.DelegationTokenZnode;
import io.castellan.server.kafka.zk.data.FeatureZnode;
import io.castellan.server.kafka.zk.data.PartitionStateZnode;
import io.castellan.server.kafka.zk.data.ProducerIdBlockZnode;
import io.castellan.server.kafka.zk.data.ReassignmentZnode;
import io.castellan.server.kafka.zk.data.ResourceAclZnode;
import io.castellan.server.kafka.zk.data.TopicDeletionMarkerZnode;
import io.castellan.server.kafka.zk.data.TopicZnode;
import io.castellan.server.tool.storagetool.DerivedIds;
import io.castellan.zk.protocol.message.GetData;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Converts the znodes of a cluster into metadata records. Used once. */
final class ZnodeConverter {
  private final ClusterZnodes cluster;
  private final MetadataVersion version;
  private final List<Settings> configs;
  private final Consumer<String> notes;
  private final List<MetadataRecord> records = new ArrayList<>();
  private final Set<String> deletedTopics = new TreeSet<>();
  private final Map<String, String> staticKeys = new TreeMap<>();

  /**
   * Prepares a conversion.
   *
   * @param configs the server.properties of some nodes, whose secrets decrypt the passwords
   * @param notes receives what is not carried over
   */
  ZnodeConverter(
      ClusterZnodes cluster,
      MetadataVersion version,
      List<Settings> configs,
      Consumer<String> notes) {
    this.cluster = cluster;
    this.version = version;
    this.configs = configs;
    this.notes = notes;
  }

  ClusterExport convert(List<QuorumVoter> voters, boolean dynamicQuorum) {
    String clusterId = cluster.clusterId();
    addFeatures();
    Set<String> topics = addTopics(clusterId);
    addConfigs(topics);
    addAcls();
    cluster
        .childData(DelegationTokenZnode.PARENT)
        .forEach((id, data) ->
            records.add(
                TokenRecords.record(
                    DelegationTokenZnode.decode(DelegationTokenZnode.path(id), data.data()))));
    ProducerIdBlockZnode block =
        ProducerIdBlockZnode.decode(cluster.data(ProducerIdBlockZnode.PATH));
    if (block != null) {
      records.add(new ProducerIdsRecord(-1, -1, block.last() + 1));
    }
    for (MetadataRecord record : records) {
      try {
        var _ = version.versionOf(record);
      } catch (IllegalArgumentException e) {
        throw new MigrationException("%s. Choose a later --release-version", e.getMessage());
      }
    }
    noteConsumerOffsets();
    return new ClusterExport(
        clusterId,
        cluster.znodes().lastZxid(),
        version,
        voters,
        dynamicQuorum,
        deletedTopics,
        staticKeys,
        records);
  }

  /**
   * Keeps the features that are on in ZooKeeper mode. Eligible leader replicas stay off: a
   * controller takes a broker's first registration for an unclean shutdown, and would drop the last
   * leader from the ISR.
   */
  private void addFeatures() {
    records.add(new FeatureLevelRecord(MetadataVersion.FEATURE_NAME, version.level()));
    for (Feature feature : Feature.values()) {
      if (!ClusterFeatures.FIXED_LEVELS.containsKey(feature.featureName())) {
        continue;
      }
      if (feature.defaultLevel(version) > 0) {
        records.add(new FeatureLevelRecord(feature.featureName(), feature.defaultLevel(version)));
      } else {
        notes.accept(
            "Release %s has no %s, so such groups are not served until that feature is turned on"
                .formatted(version.release(), feature.featureName()));
      }
    }
    byte[] data = cluster.data(FeatureZnode.PATH);
    Map<String, Integer> finalized =
        data == null ? Map.of() : FeatureZnode.decode(data).maxLevels();
    new TreeMap<>(finalized)
        .forEach((name, level) -> {
          Feature feature = Feature.forName(name);
          if (feature == null || level > feature.defaultLevel(version)) {
            throw new MigrationException(
                "The cluster has %s=%d, which release %s lacks. Choose a later --release-version, or downgrade the feature",
                name, level, version.release());
          }
          records.add(new FeatureLevelRecord(name, level.shortValue()));
        });
  }

  private Set<String> addTopics(String clusterId) {
    Map<String, GetData.Response> topics = cluster.childData(TopicZnode.PARENT);
    List<String> marked = cluster.znodes().children(TopicDeletionMarkerZnode.PARENT);
    if (configs.get(0).getBoolean("delete.topic.enable")) {
      marked.stream().filter(topics::containsKey).forEach(deletedTopics::add);
      topics.keySet().removeAll(deletedTopics);
    }
    if (!deletedTopics.isEmpty()) {
      notes.accept("These topics are marked for deletion, which is completed: " + deletedTopics);
    }
    byte[] requests = cluster.data(ReassignmentZnode.PATH);
    Map<TopicPartition, List<Integer>> targets =
        requests == null ? Map.of() : ReassignmentZnode.decode(requests).targets();
    topics.forEach((name, znode) -> {
      TopicAssignment topic = TopicZnode.decode(name, znode.data());
      Uuid id = requireNonNullElse(topic.topicId(), DerivedIds.topic(clusterId, name));
      records.add(new TopicRecord(name, id));
      Map<String, GetData.Response> states =
          cluster
              .znodes()
              .readAll(
                  topic.partitions().keySet().stream()
                      .map(index -> PartitionStateZnode.path(name, index))
                      .toList());
      topic
          .partitions()
          .forEach((index, assignment) -> {
            TopicPartition partition = new TopicPartition(name, index);
            List<Integer> target = targets.get(partition);
            addPartition(
                partition,
                id,
                target == null ? assignment : assignment.reassignedTo(target),
                states.get(PartitionStateZnode.path(name, index)));
          });
    });
    return topics.keySet();
  }

  /**
   * Adds a partition as a clean shutdown of all brokers leaves it: without a leader, and with the
   * last leader alone in the ISR. With a larger ISR, the order in which the brokers register would
   * choose the leader, and a follower lacks the last records that were written with acks=1.
   */
  private void addPartition(
      TopicPartition partition,
      Uuid topicId,
      ReplicaAssignment assignment,
      GetData.@Nullable Response znode) {
    List<Integer> replicas = assignment.replicas();
    PartitionState state =
        znode == null
            ? new PartitionState(0, NO_LEADER, 0, assignment.originalReplicas(), false)
            : PartitionStateZnode.decode(partition.topic(), partition.partition(), znode.data());
    List<Integer> isr =
        state.isr().contains(state.leader()) ? List.of(state.leader()) : state.isr();
    if (isr.stream().noneMatch(replicas::contains)) {
      throw new MigrationException(
          "The ISR %s of %s has none of its replicas %s. Start the cluster and elect a leader for it",
          isr, partition, replicas);
    }
    records.add(
        new PartitionRecord(
            partition.partition(),
            topicId,
            replicas,
            isr.stream().filter(replicas::contains).toList(),
            assignment.removing(),
            assignment.adding(),
            NO_LEADER,
            (byte) (state.recovering() ? 1 : 0),
            state.leaderEpoch(),
            znode == null ? 0 : znode.stat().version(),
            Collections.nCopies(
                version.hasDirectories() ? replicas.size() : 0, DirectoryIds.MIGRATING),
            null,
            null));
  }

  private void addConfigs(Set<String> topics) {
    cluster
        .entityConfigs()
        .forEach((path, stored) -> {
          String name = path.substring(path.indexOf('/') + 1);
          if (path.startsWith("brokers/")) {
            addConfig(path, brokerConfig(name, stored));
          } else if (!path.startsWith("topics/") || topics.contains(name)) {
            addConfig(path, StoredConfigs.stored(ConfigPaths.parse(path), stored, false));
          }
        });
  }

  private void addConfig(String path, Map<String, String> config) {
    config.forEach((key, value) -> {
      ConfigEntity entity = ConfigPaths.parse(path);
      if (entity.equals(ConfigEntity.user(ConfigEntity.DEFAULT))
          && ScramHash.forMechanismName(key) != null) {
        entity = ConfigEntity.user(LegacyScramCredentials.USER);
      }
      try {
        records.addAll(
            EntityConfigs.records(entity, Map.of(), Map.of(key, usable(path, key, value))));
      } catch (IllegalArgumentException e) {
        notes.accept(
            "Not carried over: %s of %s, which is not a valid quota or credential"
                .formatted(key, path));
      }
    });
  }

  private String usable(String path, String key, String value) {
    if (key.matches("(log\\.)?segment\\.bytes")
        && value.strip().matches("\\d{1,7}")
        && Integer.parseInt(value.strip()) < StoredConfigs.MIN_SEGMENT_BYTES) {
      notes.accept(
          "%s of %s is raised from %s to the minimum of Apache Kafka 4"
              .formatted(key, path, value));
      return Integer.toString(StoredConfigs.MIN_SEGMENT_BYTES);
    }
    return value;
  }

  private Map<String, String> brokerConfig(String broker, Map<String, String> stored) {
    Map<String, String> plain = new TreeMap<>();
    for (Settings config : configs) {
      DynamicConfigPasswordCipher.of(config).decode(stored, key -> {}).forEach(plain::putIfAbsent);
    }
    List<String> unreadable =
        stored.keySet().stream().filter(key -> !plain.containsKey(key)).toList();
    if (!unreadable.isEmpty()) {
      throw new MigrationException(
          "Cannot decrypt %s of broker %s. Add a --server-properties file that has its password.encoder.secret, or delete these keys with castellan config delete",
          unreadable, broker);
    }
    for (String key : KraftKeys.LISTENER_KEYS) {
      String value = plain.remove(key);
      if (value != null) {
        staticKeys.put(broker + "/" + key, value);
      }
    }
    return plain;
  }

  private void addAcls() {
    cluster
        .acls()
        .forEach((pattern, entries) -> {
          String path = ResourceAclZnode.path(pattern);
          entries.forEach(
              entry -> records.add(AclRecords.record(DerivedIds.acl(path, entry), pattern, entry)));
        });
  }

  private void noteConsumerOffsets() {
    List<String> groups = cluster.groupsWithOffsets();
    if (!groups.isEmpty()) {
      notes.accept(
          "Not carried over: the offsets that these groups keep in ZooKeeper, as Kafka 0.8 consumers do: "
              + groups);
    }
  }
}
