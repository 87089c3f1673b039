package io.castellan.server.kafka.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.message.RemoveRaftVoter;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.HostPort;
import io.castellan.server.kafka.network.Authorizer;
import io.castellan.server.kafka.network.KafkaConnectionIdentity;
import io.castellan.server.kafka.network.ListenerContext;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.QuorumConfig;
import io.castellan.server.kafka.raft.core.QuorumException;
import io.castellan.server.kafka.raft.core.ReplicaKey;
import io.castellan.server.kafka.raft.core.Voter;
import io.castellan.server.kafka.raft.core.VoterSet;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real clients with their files and connections, in one process. */
class KafkaRaftClientTest {
  private static final String LISTENER = "CONTROLLER";
  private static final int BROKER = 9;

  private Path root;
  private final NettyTransport transport = NettyTransport.open("raft-test", 1);
  private final Map<Integer, HostPort> addresses = new TreeMap<>();
  private final Map<Integer, TestReplica> running = new TreeMap<>();
  private final List<String> written = new ArrayList<>();
  private volatile Set<KafkaAclOperation> denied = Set.of();
  private String clusterId = "cluster-a";
  private Collection<HostPort> bootstrap = addresses.values();
  private boolean dynamic;
  private int oldNode;
  private int electionTimeoutMs = 5000;

  KafkaRaftClientTest(@TempDir Path root) {
    this.root = root;
    for (int id = 1; id <= 3; id++) {
      addresses.put(id, new HostPort("127.0.0.1", FreePorts.free()));
    }
  }

  @AfterEach
  void stopAll() {
    List.copyOf(running.keySet()).forEach(this::stop);
    transport.close();
  }

  @Test
  @Tag("slow")
  void staticVotersReplicateHandOverAndCatchUpFromASnapshot() throws IOException {
    oldNode = 2;
    start(1, 3);
    start(2, BROKER);
    write("a");
    awaitUnlessFailed(
        "every voter may vote", () -> addresses.keySet().stream().noneMatch(this::isRejoining));
    assertEquals(addresses.get(leader().id), replica(BROKER).client.leaderAddress());
    assertEquals(RaftClient.NOT_LEADER, replica(BROKER).append("refused"));

    int first = leader().id;
    stop(first);
    assertEquals(1, leader().valuesWhenElected);
    for (int i = 0; i < 4; i++) {
      write(Integer.toString(i).repeat(600_000));
    }
    awaitUnlessFailed(
        "the log is trimmed", () -> running.keySet().stream().noneMatch(this::hasFirstSegment));
    start(first);
    write("b");
    assertTrue(replica(first).snapshotLoaded);
    MetricRegistry metrics = new MetricRegistry();
    replica(first).client.declareMetrics(metrics);
    assertTrue(
        metrics.read().families().stream()
            .filter(family -> family.name().equals("HandleLoadSnapshotCount"))
            .anyMatch(family -> (Long) family.samples().get(0).value() > 0));

    List.copyOf(running.keySet()).forEach(this::stop);
    start(1, 2, 3, BROKER);
    write("c");
  }

  @Test
  void controllersJoinAStandaloneOneWhichIsThenRemoved() throws IOException {
    dynamic = true;
    formatStandalone();
    start(1, 2, 3);
    awaitUnlessFailed("all are voters", () -> replica(1).client.voters().size() == 3);
    write("a");
    DescribeQuorum.Response quorum = describe(leader().id);
    assertEquals(
        List.of(key(1), key(2), key(3)),
        quorum.topics().get(0).partitions().get(0).currentVoters().stream()
            .map(voter -> new ReplicaKey(voter.replicaId(), voter.replicaDirectoryId()))
            .toList());
    assertEquals(address(3).port(), quorum.nodes().get(2).listeners().get(0).port());

    denied = EnumSet.of(KafkaAclOperation.ALTER, KafkaAclOperation.DESCRIBE);
    assertEquals(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, remove(1));
    assertEquals(ErrorCode.CLUSTER_AUTHORIZATION_FAILED.code(), describe(1).errorCode());
    denied = Set.of();
    stop(1);
    assertEquals(ErrorCode.NONE, remove(1));
    write("b");
    assertEquals(List.of(2, 3), replica(3).client.voters().ids());
    assertTrue(
        Files.readString(directory(3).resolve("quorum-state")).contains("\"data_version\":1"));
  }

  /** Runs {@link #main}, because only a new JVM takes a hosts file. */
  @Test
  @Tag("slow")
  void controllerJoinsThroughANameWhoseFirstAddressKnowsNoLeader() throws Exception {
    Path hosts =
        Files.writeString(root.resolve("hosts"), "127.0.0.2 quorum.test\n127.0.0.1 quorum.test\n");
    Path output = root.resolve("output");
    Process process =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Djdk.net.hosts.file=" + hosts,
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                root.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertTrue(process.waitFor(120, TimeUnit.SECONDS));
    } finally {
      process.destroyForcibly();
    }
    assertEquals(0, process.exitValue(), Files.readString(output));
  }

  public static void main(String[] arguments) throws IOException {
    new KafkaRaftClientTest(Path.of(arguments[0])).joinThroughAName();
  }

  private void joinThroughAName() throws IOException {
    try {
      dynamic = true;
      addresses.put(2, new HostPort("127.0.0.2", address(1).port()));
      bootstrap = List.of(new HostPort("quorum.test", address(1).port()));
      formatStandalone();
      start(1, 2);
      write("a");
    } finally {
      stopAll();
    }
  }

  @Test
  void aSingleStaticVoterIsUpgradedAndStopsAtARecordThatItsListenerRejects() throws IOException {
    addresses.keySet().retainAll(Set.of(1));
    start(1);
    write("a");
    List<byte[]> oversized = List.of(new byte[RaftClient.MAX_BATCH_BYTES]);
    replica(1)
        .call(
            raft -> assertThrows(IllegalArgumentException.class, () -> raft.append(1, oversized)));
    assertEquals(true, replica(1).call(raft -> raft.upgradeKraftVersion(1, 1, false) == null));
    assertTrue(replica(1).client.voters().contains(key(1)));
    assertFalse(replica(1).client.voters().contains(new ReplicaKey(1, new Uuid(5, 5))));

    MetricRegistry registry = new MetricRegistry();
    replica(1).client.declareMetrics(registry);
    Map<String, Object> metrics = new TreeMap<>();
    registry
        .read()
        .families()
        .forEach(f -> metrics.put(f.descriptor().name(), f.samples().get(0).value()));
    assertEquals("leader", metrics.get("current-state"));
    assertEquals(4.0, metrics.get("log-end-offset"));
    assertTrue(
        metrics.get("commit-latency-max") instanceof Double ms && ms >= 0, metrics::toString);

    replica(1).append(TestReplica.POISON);
    assertEquals(TestReplica.POISON, failure(1).getMessage());
    assertEquals(RaftClient.NOT_LEADER, replica(1).append("b"));
    assertEquals(List.of("a"), replica(1).values);
  }

  @Test
  void aReplicaWhoseSnapshotEndsAtTheHighWatermarkLearnsThatItHasCaughtUp() throws IOException {
    addresses.keySet().retainAll(Set.of(1));
    start(1);
    write("a".repeat(200_000));
    Path snapshot = SnapshotFile.path(directory(1), new OffsetAndEpoch(2, 1));
    awaitUnlessFailed("the leader's snapshot", () -> Files.exists(snapshot));
    Files.copy(
        snapshot, Files.createDirectories(directory(BROKER)).resolve(snapshot.getFileName()));
    start(BROKER);
    awaitUnlessFailed("the broker has caught up", () -> replica(BROKER).caughtUp);
    assertEquals(written, replica(BROKER).values);
  }

  @Test
  void aLeaderWhoseDiskIsFullResignsAndLeadsAgainWhenThereIsRoom() throws IOException {
    FaultyDisk disk = FaultyDisk.over(root);
    root = disk.root();
    electionTimeoutMs = 10;
    addresses.keySet().retainAll(Set.of(1));
    start(1);
    write("a");
    disk.setFreeSpace(20);
    replica(1).append("lost");
    awaitUnlessFailed("it has failed to stand again", () -> replica(1).leader.epoch() > 1);
    assertFalse(replica(1).leads());
    disk.heal();
    write("b");
    stop(1);
    start(1);
    write("c");
  }

  @Test
  void aNodeOfAnotherClusterStopsAndTheOthersCarryOn() throws IOException {
    start(1, 2);
    write("a");
    clusterId = "cluster-b";
    start(3);
    String message = String.valueOf(failure(3).getMessage());
    assertTrue(message.contains("cluster-b in " + root.resolve("3/meta.properties")), message);
    stop(3);
    write("b");
  }

  @Test
  void aNodeThatCannotFindTheQuorumSaysSo() {
    dynamic = true;
    addresses.keySet().retainAll(Set.of(1));
    QuorumException refusal = assertThrows(QuorumException.class, () -> start(1));
    assertTrue(
        String.valueOf(refusal.getMessage()).contains("controller.quorum.bootstrap.servers"));
  }

  private void formatStandalone() throws IOException {
    VoterSet voters = new VoterSet(List.of(new Voter(key(1), Map.of(LISTENER, address(1)), 0, 1)));
    SnapshotFile.write(
        SnapshotFile.path(Files.createDirectories(directory(1)), OffsetAndEpoch.ZERO),
        0,
        new SnapshotFile.Header(0, 1, voters),
        List.of(new byte[] {1}));
  }

  private void start(int... ids) throws IOException {
    for (int id : ids) {
      // Long timeouts: on a slow machine too, only the tests' own steps change the leader.
      QuorumConfig quorum =
          new QuorumConfig(
              clusterId,
              key(id),
              LISTENER,
              id == BROKER ? Map.of() : Map.of(LISTENER, address(id)),
              dynamic ? Map.of() : addresses,
              dynamic ? List.copyOf(bootstrap) : List.of(),
              dynamic,
              true,
              electionTimeoutMs,
              200,
              20_000,
              20_000,
              5);
      RaftConfig config =
          new RaftConfig(
              quorum, root.resolve("" + id), 1 << 20, Long.MAX_VALUE, 0, -1, 100_000, 0, false);
      running.put(id, new TestReplica(config, transport, listenerContext(), id == oldNode));
    }
  }

  private ListenerContext listenerContext() {
    ListenerContext open = ListenerContext.unlimited();
    return new ListenerContext(
        open.connectionQuotas(),
        open.produceLimiter(),
        open.partialFrames(),
        open.metrics(),
        open.advertisedChecker(),
        open.startupGate(),
        new OperationAuthorizer(),
        open.quotas());
  }

  private final class OperationAuthorizer implements Authorizer {
    @Override
    public boolean isConfigured() {
      return true;
    }

    @Override
    public boolean authorize(
        KafkaConnectionIdentity identity,
        ApiKey api,
        KafkaAclOperation operation,
        ResourceType type,
        String name) {
      return !denied.contains(operation);
    }

    @Override
    public boolean authorizeWithoutLogging(
        KafkaConnectionIdentity identity,
        KafkaAclOperation operation,
        ResourceType type,
        String name) {
      return !denied.contains(operation);
    }

    @Override
    public boolean authorizeByResourceType(
        KafkaConnectionIdentity identity, KafkaAclOperation operation, ResourceType type) {
      return !denied.contains(operation);
    }
  }

  private void stop(int id) {
    Objects.requireNonNull(running.remove(id)).close();
  }

  /** Appends a value, and waits until every running replica has everything that was written. */
  private void write(String value) {
    TestReplica leader = leader();
    assertTrue(leader.append(value) >= 0);
    written.add(value);
    awaitUnlessFailed(
        "all have the value",
        () -> running.values().stream().allMatch(r -> r.values.equals(written)));
  }

  private TestReplica leader() {
    awaitUnlessFailed(
        "all follow one leader",
        () ->
            running.values().stream().anyMatch(TestReplica::leads)
                && running.values().stream().map(r -> r.leader).distinct().count() == 1);
    return running.values().stream().filter(TestReplica::leads).findFirst().orElseThrow();
  }

  private DescribeQuorum.Response describe(int id) {
    DescribeQuorum.Request.Topic topic =
        new DescribeQuorum.Request.Topic(
            MetadataLog.TOPIC, List.of(new DescribeQuorum.Request.Partition(0)));
    return send(
        id,
        ApiKey.DESCRIBE_QUORUM,
        new DescribeQuorum.Request(List.of(topic)),
        DescribeQuorum.Response.class);
  }

  private ErrorCode remove(int id) {
    RemoveRaftVoter.Request request =
        new RemoveRaftVoter.Request(clusterId, id, key(id).directoryId());
    return ErrorCode.forCode(
        send(leader().id, ApiKey.REMOVE_RAFT_VOTER, request, RemoveRaftVoter.Response.class)
            .errorCode());
  }

  private <R extends Record> R send(int id, ApiKey api, Record request, Class<R> responseType) {
    CompletableFuture<R> result = new CompletableFuture<>();
    try (BrokerClient client =
        new BrokerClient(
            transport.eventLoops().next(),
            transport,
            Codecs.interpreted(),
            address(id).host(),
            address(id).port(),
            new BrokerClientConfig("admin", 60_000, 60_000, 1 << 20))) {
      client.send(
          api,
          api.maxVersion(),
          request,
          responseType,
          result::complete,
          result::completeExceptionally);
      return result.join();
    }
  }

  private Throwable failure(int id) {
    return replica(id).failure.orTimeout(60, TimeUnit.SECONDS).join();
  }

  private void awaitUnlessFailed(String what, BooleanSupplier condition) {
    Await.strictly(
        what,
        () -> {
          if (condition.getAsBoolean()) {
            return true;
          }
          running
              .values()
              .forEach(r -> assertFalse(r.failure.isDone(), () -> r.id + ": " + r.failure.join()));
          return false;
        });
  }

  private boolean isRejoining(int id) {
    return Files.exists(directory(id).resolve(DataLossFile.NAME));
  }

  private boolean hasFirstSegment(int id) {
    return Files.exists(directory(id).resolve("00000000000000000000.log"));
  }

  private Path directory(int id) {
    return root.resolve("" + id).resolve(SnapshotFile.DIRECTORY);
  }

  private TestReplica replica(int id) {
    return Objects.requireNonNull(running.get(id));
  }

  private HostPort address(int id) {
    return Objects.requireNonNull(addresses.get(id));
  }

  private static ReplicaKey key(int id) {
    return new ReplicaKey(id, new Uuid(7, id));
  }
}
