package io.castellan.server.kafka.kraft.controller;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.BrokerHeartbeat;
import io.castellan.kafka.protocol.message.BrokerRegistration;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.kafka.admin.FinalizedFeatureUpdate;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.controller.core.IsrChangeRequest;
import io.castellan.server.kafka.controller.core.ReassignmentError;
import io.castellan.server.kafka.format.BootstrapRecords;
import io.castellan.server.kafka.kraft.image.KraftFeatures;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.kraft.image.MetadataReplay;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.raft.RaftClient;
import io.castellan.server.kafka.raft.core.VoterSet;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The controller's decisions on a log in memory, which commits when the test says so. */
final class ControllerFixture {
  static final String CLUSTER = "cluster";

  final ManualClock clock = new ManualClock();
  final Lane lane = new Lane("controller", 1024, clock, (failed, cause) -> {});
  final List<byte[]> log = new ArrayList<>();
  final MetadataWriter writer;
  final ReplicationControl replication;
  final ClusterControl cluster;
  final FeatureControl features;
  final ControllerTopics topics;
  final ControllerConfigs configs;
  final ControllerSecurity security;
  private final MetadataReplay replay = new MetadataReplay(CLUSTER);
  private int committed;

  ControllerFixture(MetadataVersion version) {
    RaftClient raft =
        (RaftClient)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {RaftClient.class},
                (proxy, method, arguments) ->
                    switch (method.getName()) {
                      case "append" -> {
                        ((List<?>) arguments[1]).forEach(value -> log.add((byte[]) value));
                        yield log.size() - 1L;
                      }
                      case "endOffset" -> (long) log.size();
                      case "kraftVersion" -> 0;
                      case "voters" -> VoterSet.EMPTY;
                      default -> throw new UnsupportedOperationException(method.getName());
                    });
    ElectionConfig config = new ElectionConfig(100, false, 1);
    Scope state = StateBudget.unlimited();
    writer = new MetadataWriter(raft, replay.image());
    replication = new ReplicationControl(writer, config, new PartitionReplicationStats(), clock);
    cluster = new ClusterControl(writer, replication, clock, 9_000);
    features = new FeatureControl(writer, raft, config);
    topics = new ControllerTopics(this::image, writer, lane, state);
    configs = new ControllerConfigs(this::image, writer, replication, lane, state);
    security = new ControllerSecurity(this::image, writer, lane, state);
    writer.activate(1);
    writer.append(BootstrapRecords.of(version, Map.of(), Map.of()).records());
    writer.append(FeatureControl.prepareForElr(writer.latest(), config));
    commit();
  }

  /** Returns the committed state, as replayed from the bytes in the log. */
  MetadataImage image() {
    return replay.image();
  }

  void commit() {
    do {
      replay.apply(committed, log.size() - 1L, log.subList(committed, log.size()));
      committed = log.size();
      writer.onCommitted(image());
    } while (lane.runOnce() > 0 || committed < log.size());
  }

  /** Elects a controller that has the first {@code kept} of the uncommitted records. */
  void failOver(int kept) {
    writer.deactivate();
    log.subList(Math.min(committed + kept, log.size()), log.size()).clear();
    commit();
    writer.activate(writer.epoch() + 2);
    cluster.activate();
    replication.checkAllPartitions();
    commit();
  }

  /** Makes a request, commits, and returns the response. */
  <T> T call(Consumer<Consumer<T>> request) {
    CompletableFuture<T> response = new CompletableFuture<>();
    request.accept(response::complete);
    commit();
    return requireNonNull(response.getNow(null), "no response");
  }

  static Uuid directory(int broker, int index) {
    return new Uuid(broker + 1L, index);
  }

  /** Returns the request of a new process. Even brokers have two log directories. */
  static BrokerRegistration.Request registration(int id, int port, long previousEpoch) {
    return new BrokerRegistration.Request(
        id,
        CLUSTER,
        UuidGenerator.next(),
        List.of(
            new BrokerRegistration.Request.Listener("PLAINTEXT", "broker" + id, port, (short) 0)),
        KraftFeatures.SUPPORTED.entrySet().stream()
            .map(f ->
                new BrokerRegistration.Request.Feature(
                    f.getKey(), (short) f.getValue().min(), (short) f.getValue().max()))
            .toList(),
        null,
        false,
        id % 2 == 0 ? List.of(directory(id, 0), directory(id, 1)) : List.of(directory(id, 0)),
        previousEpoch);
  }

  ErrorCode register(BrokerRegistration.Request request) {
    return ErrorCode.forCode(
        this.<BrokerRegistration.Response>call(done -> cluster.register(request, done))
            .errorCode());
  }

  /** Registers a broker and has it unfenced. */
  void start(int id, boolean clean) {
    assertEquals(ErrorCode.NONE, register(registration(id, 9092, clean ? epoch(id) : -1)));
    assertFalse(heartbeat(id, false, List.of()).isFenced());
  }

  long epoch(int id) {
    RegisterBrokerRecord broker = image().brokers().get(id);
    return broker == null ? -1 : broker.brokerEpoch();
  }

  BrokerHeartbeat.Response heartbeat(int id, boolean wantShutDown, List<Uuid> offline) {
    return call(done ->
        cluster.heartbeat(
            new BrokerHeartbeat.Request(
                id, epoch(id), image().offset(), false, wantShutDown, offline, null),
            done));
  }

  void fence(int id) {
    cluster.fence(id, "of the test");
    commit();
  }

  ErrorCode create(String topic, List<Integer> replicas, Map<String, String> config) {
    return call(
        done -> topics.createTopic(topic, new TreeMap<>(Map.of(0, replicas)), config, done));
  }

  PartitionImage partition(String topic) {
    return requireNonNull(image().cluster().partition(topic, 0));
  }

  ErrorCode alterIsr(String topic, List<Integer> isr) {
    return alterIsr(topic, partition(topic).leader(), isr);
  }

  ErrorCode alterIsr(String topic, int sender, List<Integer> isr) {
    PartitionImage now = partition(topic);
    IsrChangeRequest request =
        new IsrChangeRequest(
            new TopicPartition(topic, 0),
            sender,
            isr,
            isr.stream().map(this::epoch).toList(),
            now.leaderEpoch(),
            now.partitionEpoch(),
            false,
            false);
    return call(done ->
        replication.alterIsrs(List.of(request), (same, result) -> done.accept(result.error())));
  }

  ErrorCode reassign(String topic, @Nullable List<Integer> target) {
    TopicPartition id = new TopicPartition(topic, 0);
    ReassignmentError error = replication.validateReassignment(id, target);
    if (error != null) {
      return error.error();
    }
    replication.reassign(id, target);
    return call(
        done -> replication.whenWritesComplete(List.of(id), () -> done.accept(ErrorCode.NONE)));
  }

  ErrorCode configure(String path, Map<String, String> config) {
    ConfigEntity entity = ConfigPaths.parse(path);
    return call(done ->
        configs.read(
            entity, (error, stored) -> configs.replace(entity, stored, config, () -> {}, done)));
  }

  KafkaAdminApiError setLevel(String feature, int level, int upgradeType) {
    return call(done ->
        features.update(
            List.of(new FinalizedFeatureUpdate(feature, level, upgradeType)), false, done));
  }

  Uuid topicId(String name) {
    TopicImage topic = writer.latest().cluster().topic(name);
    return topic == null ? Uuid.ZERO : topic.id();
  }
}
