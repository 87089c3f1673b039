package io.castellan.server.tool.migrate;

import static io.castellan.server.kafka.metadata.PartitionImage.NO_LEADER;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.dynamic.DynamicConfigPasswordCipher;
import io.castellan.server.config.dynamic.DynamicListenerConfig;
import io.castellan.server.config.dynamic.StoredBrokerConfig;
import io.castellan.server.config.dynamic.StoredConfigs;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.metadata.ClusterFeatures;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.PartitionState;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.metadata.TopicAssignment;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.server.kafka.zk.data.DelegationTokenZnode;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.server.kafka.zk.data.FeatureZnode;
import io.castellan.server.kafka.zk.data.KafkaZnodeSchemaVersions;
import io.castellan.server.kafka.zk.data.PartitionStateZnode;
import io.castellan.server.kafka.zk.data.ProducerIdBlockZnode;
import io.castellan.server.kafka.zk.data.ReassignmentZnode;
import io.castellan.server.kafka.zk.data.ResourceAclZnode;
import io.castellan.server.kafka.zk.data.TopicDeletionMarkerZnode;
import io.castellan.server.kafka.zk.data.TopicZnode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Collects the writes that make a cluster's znodes equal to a KRaft metadata image. */
final class ZnodeChanges {
  private final ClusterZnodes cluster;
  private final MetadataImage image;
  private final String ownConfigPath;
  private final DynamicConfigPasswordCipher cipher;
  private final List<String> deletes = new ArrayList<>();
  private final Map<String, byte[]> writes = new HashMap<>();
  private final List<String> aclDeletes = new ArrayList<>();
  private final Map<String, byte[]> aclWrites = new HashMap<>();
  private final Map<String, byte[]> lastWrites = new HashMap<>();

  ZnodeChanges(ClusterZnodes cluster, MetadataImage image, StoppedNode node) {
    this.cluster = cluster;
    this.image = image;
    this.ownConfigPath = "brokers/" + node.id();
    this.cipher = DynamicConfigPasswordCipher.of(node.config().settings());
  }

  void addAll(int controllerEpoch) {
    for (String topic : cluster.znodes().children(TopicZnode.PARENT)) {
      TopicImage current = image.cluster().topic(topic);
      Uuid storedId = TopicZnode.decode(topic, cluster.data(TopicZnode.path(topic))).topicId();
      if (current == null || !current.id().equals(storedId)) {
        deletes.add(TopicZnode.path(topic));
      }
    }
    image.cluster().topics().values().forEach(topic -> addTopic(topic, controllerEpoch));
    // The conversion has carried out these requests.
    deletes.add(ReassignmentZnode.PATH);
    cluster
        .znodes()
        .children(TopicDeletionMarkerZnode.PARENT)
        .forEach(topic -> deletes.add(TopicDeletionMarkerZnode.path(topic)));
    addConfigs();
    addAcls();
    cluster.znodes().children(DelegationTokenZnode.PARENT).stream()
        .filter(id -> !image.tokens().containsKey(id))
        .forEach(id -> deletes.add(DelegationTokenZnode.path(id)));
    image
        .tokens()
        .forEach((id, token) ->
            writes.put(DelegationTokenZnode.path(id), DelegationTokenZnode.encode(token)));
    long next = image.nextProducerId();
    if (next > 0) {
      long first = Math.max(0, next - ProducerIdBlockZnode.BLOCK_SIZE);
      writes.put(ProducerIdBlockZnode.PATH, new ProducerIdBlockZnode(0, first, next - 1).encode());
    }
    addFeatures();
  }

  private void addTopic(TopicImage topic, int controllerEpoch) {
    SortedMap<Integer, ReplicaAssignment> assignments = new TreeMap<>();
    for (PartitionImage partition : topic.partitions()) {
      assignments.put(partition.partition(), partition.assignment());
      PartitionState state =
          new PartitionState(
              controllerEpoch,
              NO_LEADER,
              partition.leaderEpoch(),
              candidates(partition),
              partition.details().recovering());
      writes.put(
          PartitionStateZnode.path(topic.name(), partition.partition()),
          PartitionStateZnode.encode(state, KafkaZnodeSchemaVersions.LATEST));
    }
    writes.put(
        TopicZnode.path(topic.name()),
        TopicZnode.encode(new TopicAssignment(assignments, topic.id())));
  }

  /** Returns the replicas that may lead next. An ISR can be empty only in KRaft mode (KIP-966). */
  private static List<Integer> candidates(PartitionImage partition) {
    if (partition.leader() != NO_LEADER) {
      return List.of(partition.leader());
    }
    return Stream.of(
            partition.isr(),
            partition.details().eligible(),
            partition.details().lastKnownEligible())
        .filter(replicas -> !replicas.isEmpty())
        .findFirst()
        .orElse(partition.replicas());
  }

  private void addConfigs() {
    Map<String, Map<String, String>> stored = cluster.entityConfigs();
    Set<String> paths = new TreeSet<>(stored.keySet());
    image.cluster().configEntities().map(ConfigPaths::of).forEach(paths::add);
    image.cluster().topics().keySet().forEach(topic -> paths.add("topics/" + topic));
    for (String path : paths) {
      ConfigEntity entity = ConfigPaths.parse(path);
      // A znode whose name is encoded in another way is emptied, so that an entity has one config.
      Map<String, String> latest =
          path.equals(ConfigPaths.of(entity)) ? image.cluster().config(entity) : Map.of();
      Map<String, String> config =
          new TreeMap<>(StoredConfigs.stored(entity, StoredConfigs.requested(latest), false));
      Map<String, String> before = stored.getOrDefault(path, Map.of());
      if (entity.isBroker()) {
        toZooKeeperForm(config);
        encryptPasswords(path, config, before);
        // The conversion moved these to the file, and the revert takes them out of it again.
        KraftKeys.LISTENER_KEYS.stream()
            .filter(before::containsKey)
            .forEach(key -> config.putIfAbsent(key, before.get(key)));
      }
      if (entity.isTopic() && image.cluster().topic(entity.name()) == null) {
        deletes.add(EntityConfigZnode.ROOT + "/" + path);
      } else if (!config.equals(stored.get(path))) {
        writes.put(EntityConfigZnode.ROOT + "/" + path, EntityConfigZnode.encode(config));
      }
    }
  }

  /** Undoes what {@link StoredBrokerConfig} does only in KRaft mode. */
  private void toZooKeeperForm(Map<String, String> config) {
    Stream.concat(KraftKeys.LISTENER_KEYS.stream(), Stream.of("log.segment.bytes"))
        .filter(key -> config.containsKey(StoredBrokerConfig.PREFIX + key))
        .forEach(key -> config.putIfAbsent(key, config.remove(StoredBrokerConfig.PREFIX + key)));
    // Controllers register only from metadata.version 3.7 on. The conversion uses one of these
    // names.
    Set<String> ofControllers = new HashSet<>(Set.of("CONTROLLER", "QUORUM"));
    image
        .controllers()
        .values()
        .forEach(node -> node.endPoints().forEach(endpoint -> ofControllers.add(endpoint.name())));
    image
        .brokers()
        .values()
        .forEach(
            node -> node.endPoints().forEach(endpoint -> ofControllers.remove(endpoint.name())));
    DynamicListenerConfig.removeListeners(config, ofControllers);
  }

  /** Leaves the passwords of a broker with another secret as they are, for its own revert. */
  private void encryptPasswords(
      String path, Map<String, String> config, Map<String, String> stored) {
    Set<String> foreign = new HashSet<>();
    var _ = cipher.decode(stored, foreign::add);
    if (path.equals(ownConfigPath) || (foreign.isEmpty() && cipher.hasSecret())) {
      if (!cipher.hasSecret() && config.keySet().stream().anyMatch(cipher::isPassword)) {
        throw new MigrationException(
            "%s has dynamic passwords, which ZooKeeper mode encrypts. Add password.encoder.secret to the config that is restored",
            path);
      }
      config.putAll(cipher.encode(config, stored));
    } else {
      config.keySet().removeIf(key -> cipher.isPassword(key) && !stored.containsKey(key));
      config.replaceAll(
          (key, value) -> cipher.isPassword(key) ? stored.getOrDefault(key, value) : value);
    }
  }

  /** Adds what only this node can write: its passwords, encrypted with its secret. */
  void addOwnPasswords() {
    String path = EntityConfigZnode.ROOT + "/" + ownConfigPath;
    Map<String, String> stored = EntityConfigZnode.decode(path, cluster.data(path));
    Map<String, String> passwords =
        new TreeMap<>(image.cluster().config(ConfigPaths.parse(ownConfigPath)));
    passwords.keySet().removeIf(key -> !cipher.isPassword(key));
    encryptPasswords(ownConfigPath, passwords, stored);
    if (!passwords.isEmpty()) {
      stored.putAll(passwords);
      writes.put(path, EntityConfigZnode.encode(stored));
    }
  }

  private void addAcls() {
    Map<ResourcePattern, Map<Uuid, KafkaAclEntry>> acls = image.acls().byPattern();
    cluster.acls().keySet().stream()
        .filter(pattern -> !acls.containsKey(pattern))
        .forEach(pattern -> aclDeletes.add(ResourceAclZnode.path(pattern)));
    acls.forEach((pattern, entries) -> {
      // Dropping such an entry could grant access, if it is a DENY.
      if (pattern.name().contains("/")
          || entries.values().stream().anyMatch(entry -> entry.host().contains("/"))) {
        throw new MigrationException(
            "ZooKeeper mode has no ACLs with a / in the resource name or the host. Start the cluster and remove those of %s",
            pattern);
      }
      aclWrites.put(ResourceAclZnode.path(pattern), ResourceAclZnode.encode(entries.values()));
    });
  }

  private void addFeatures() {
    Map<String, Integer> levels = new TreeMap<>(image.cluster().features().levels());
    levels.keySet().retainAll(ClusterFeatures.MAX_LEVELS.keySet());
    byte[] stored = cluster.data(FeatureZnode.PATH);
    if (!levels.equals(stored == null ? Map.of() : FeatureZnode.decode(stored).maxLevels())) {
      writes.put(
          FeatureZnode.PATH,
          new FeatureZnode(true, levels).encode(KafkaZnodeSchemaVersions.LATEST));
    }
  }

  /** Adds a write that happens only after all the others have succeeded. */
  void finishWith(String path, byte[] data) {
    lastWrites.put(path, data);
  }

  /** Makes the changes. The znodes must be those of a running server. */
  void apply() {
    LiveZnodes znodes = (LiveZnodes) cluster.znodes();
    LiveZnodes aclZnodes = (LiveZnodes) cluster.aclZnodes();
    znodes.delete(deletes);
    znodes.write(writes);
    aclZnodes.delete(aclDeletes);
    aclZnodes.write(aclWrites);
    znodes.write(lastWrites);
  }
}
