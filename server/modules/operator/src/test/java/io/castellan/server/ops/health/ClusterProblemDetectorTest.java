package io.castellan.server.ops.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeCluster;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.message.DescribeQuorum.Response.ReplicaState;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.client.EnsembleMember.Role;
import io.castellan.server.ops.health.BrokerHealth.LogDir;
import io.castellan.server.ops.health.ClusterHealthSnapshot.KafkaState;
import io.castellan.server.ops.health.EnsembleHealth.Member;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Each test changes a healthy cluster of three brokers, and checks the problems that result. */
class ClusterProblemDetectorTest {
  private static final List<Integer> ALL = List.of(1, 2, 3);

  private final List<Integer> liveBrokers = new ArrayList<>(ALL);
  private final List<Metadata.Response.Topic> topics = new ArrayList<>();
  private final Map<String, Integer> minIsr = new HashMap<>();
  private final Map<Integer, List<LogDir>> logDirs = new HashMap<>();
  private final Map<Integer, String> probeFailures = new HashMap<>();
  private final List<HangingTransaction> hanging = new ArrayList<>();
  private final List<SampledGroupLag> lags = new ArrayList<>();
  private final List<StateUsage> state = new ArrayList<>();
  private final List<DescribeCluster.Response.Broker> fenced = new ArrayList<>();
  private int controllerId = 1;
  private @Nullable EnsembleHealth ensemble;

  @Test
  void healthyClusterHasNoProblems() {
    addTopic("orders", 1, ALL, ALL);
    logDirs.put(1, List.of(new LogDir("/a", true, 100L, 16L), new LogDir("/b", true, null, null)));
    lags.add(new SampledGroupLag("at-threshold", 100, 0, 300_000, 100L, 0));
    lags.add(new SampledGroupLag("no-threshold", 1_000_000, 0, 300_000, null, 0));
    ensemble = zooKeeper(true, Role.LEADER, Role.FOLLOWER, Role.OBSERVER);

    assertEquals(List.of(), findings());
  }

  @Test
  void brokerThatIsDownIsOnlyAWarningWhileItsPartitionsAcceptWrites() {
    liveBrokers.remove(Integer.valueOf(3));
    addTopic("orders", 1, ALL, List.of(1, 2));
    minIsr.put("orders", 2);

    assertEquals(List.of("WARNING broker_down:3", "WARNING under_replicated"), findings());
    assertEquals(
        List.of(new AffectedResource(AffectedResource.ResourceKind.BROKER, "3")),
        detect().get(0).affected());
    assertEquals("1 partition is under-replicated", detect().get(1).summary());
    assertTrue(detect().get(1).remedy().startsWith("Check broker 3."));
    assertTrue(detect().get(1).impact().endsWith("brokers 1, 2, which must not be stopped now."));
    minIsr.put("orders", 1);
    assertTrue(detect().get(1).impact().endsWith("can be tolerated."));
  }

  @Test
  void partitionUnderMinIsrIsCriticalAndAlsoUnderReplicated() {
    liveBrokers.remove(Integer.valueOf(3));
    addTopic("orders", 1, ALL, List.of(1, 2));
    minIsr.put("orders", 3);

    assertEquals(
        List.of("CRITICAL broker_down:3", "CRITICAL under_min_isr", "WARNING under_replicated"),
        findings());
  }

  @Test
  void remedyForLeaderlessPartitionNamesItsLastInSyncReplica() {
    liveBrokers.removeAll(List.of(2, 3));
    addTopic("orders", -1, List.of(2, 3), List.of(3));

    assertEquals(
        List.of("CRITICAL broker_down:3", "CRITICAL offline_partitions", "WARNING broker_down:2"),
        findings());
    assertTrue(detect().get(1).remedy().startsWith("Bring back the replicas on broker 3."));
  }

  @Test
  void problemReportNamesAtMostEightAffectedTopics() {
    for (int i = 0; i < 1_000; i++) {
      addTopic("t" + i, 1, ALL, List.of(1));
    }

    ClusterProblem problem = detect().get(0);

    assertEquals("1,000 partitions are under-replicated", problem.summary());
    assertEquals(8, problem.affected().size());
    assertEquals(992, problem.moreAffected());
  }

  @Test
  void missingControllerAndUnreachableBrokerAreCritical() {
    controllerId = -1;
    probeFailures.put(2, "Connection refused.");

    assertEquals(List.of("CRITICAL no_controller", "CRITICAL broker_unreachable:2"), findings());
    assertTrue(detect().get(1).summary().endsWith("host2:9092"));
  }

  @Test
  void logDirProblemBecomesMoreSevereAsDiskFills() {
    logDirs.put(1, List.of(new LogDir("/a", true, 100L, 15L), new LogDir("/b", true, 100L, 5L)));
    logDirs.put(2, List.of(new LogDir("/c", false, null, null)));

    assertEquals(
        List.of(
            "CRITICAL log_dir_offline:2:/c",
            "CRITICAL log_dir_filling:1:/b",
            "WARNING log_dir_filling:1:/a"),
        findings());
  }

  @Test
  void downZooKeeperServerIsWarningButLostQuorumIsCritical() {
    ensemble = zooKeeper(true, Role.LEADER, Role.FOLLOWER, Role.UNKNOWN);
    assertEquals(List.of("WARNING ensemble_member_down:3"), findings());

    ensemble = zooKeeper(false, Role.LOOKING, Role.UNKNOWN, Role.UNKNOWN);
    assertEquals(List.of("CRITICAL no_quorum"), findings());
  }

  @Test
  void kraftVoterIsDownIfItNeverFetchedOrHasFallenSilent() {
    List<ReplicaState> voters =
        List.of(
            voter(1, 50, 100_000), voter(2, 49, 99_500), voter(3, 40, 60_000), voter(4, -1, -1));
    ensemble = kraft(voters);

    assertEquals(
        List.of("WARNING ensemble_member_down:3", "WARNING ensemble_member_down:4"), findings());
  }

  @Test
  void kraftVoterIsBehindIfItFetchesWithoutCatchingUp() {
    ensemble =
        kraft(
            List.of(
                voter(1, 5_000, 100_000),
                new ReplicaState(2, Uuid.ZERO, 3_000, 99_900, 90_000),
                new ReplicaState(3, Uuid.ZERO, 4_990, 99_900, 80_000),
                new ReplicaState(4, Uuid.ZERO, 4_990, 99_900, -1),
                new ReplicaState(5, Uuid.ZERO, 100, 99_900, -1)));

    assertEquals(List.of("WARNING voter_behind:3", "WARNING voter_behind:5"), findings());
    assertEquals("Voter 5 is 4,900 records behind", detect().get(1).summary());
  }

  @Test
  void fencedBrokerIsDownEvenWithoutReplicas() {
    liveBrokers.remove(Integer.valueOf(3));
    addTopic("orders", 1, ALL, List.of(1, 2));
    // Broker 2 was fenced after the metadata that lists it as live.
    List.of(2, 3, 4)
        .forEach(
            id -> fenced.add(new DescribeCluster.Response.Broker(id, "host", 9092, null, true)));

    assertEquals(
        List.of("WARNING broker_down:3", "WARNING broker_down:4", "WARNING under_replicated"),
        findings());
    assertTrue(detect().get(0).impact().startsWith("It holds 1 replica, but is fenced"));
  }

  @Test
  void hangingTransactionComesWithTheCommandThatAbortsIt() {
    liveBrokers.remove(Integer.valueOf(1));
    hanging.add(new HangingTransaction(new PartitionId("orders", 4), 7, 120));

    assertEquals(
        "kafka-transactions.sh --bootstrap-server host2:9092 abort --topic orders --partition 4"
            + " --start-offset 120",
        detect().get(0).command());
  }

  @Test
  void laggingGroupsAreListedLargestFirst() {
    lags.add(new SampledGroupLag("a/b", 101, 0, 300_000, 100L, 0));
    lags.add(new SampledGroupLag("slow", 5_000, 1_200, 300_000, 100L, 0));

    assertEquals(
        List.of("WARNING high_lag:slow", "WARNING high_lag:a/b", "WARNING growing_lag:slow"),
        findings());
    assertEquals("a/b", detect().get(1).affected().get(0).name());
    assertEquals(
        "Its lag has grown by 1,200 records in 5 min, to 5,000.", detect().get(2).impact());
  }

  @Test
  void groupsInUseComeBeforeAbandonedOnesWithLargerLag() {
    lags.add(new SampledGroupLag("abandoned", 9_000, 50, 300_000, null, Long.MAX_VALUE));
    lags.add(new SampledGroupLag("crashed", 500, 50, 300_000, null, 60_000));
    lags.add(new SampledGroupLag("live", 100, 50, 300_000, null, 0));

    assertEquals(
        List.of("live", "crashed", "abandoned"),
        detect().stream().map(ClusterProblem::subject).toList());
    assertTrue(detect().get(0).remedy().contains("add consumers"));
    assertTrue(detect().get(2).remedy().contains("loses its committed offsets"));
  }

  @Test
  void internalTopicWithOneReplicaIsAProblemOnceThereIsASecondBroker() {
    for (String name :
        List.of("__consumer_offsets", "__transaction_state", "__share_group_state", "scratch")) {
      addTopic(name, 1, List.of(1), List.of(1));
    }

    assertEquals(
        List.of(
            "WARNING unreplicated_internal_topic:__consumer_offsets",
            "WARNING unreplicated_internal_topic:__transaction_state",
            "WARNING unreplicated_internal_topic:__share_group_state"),
        findings());
    liveBrokers.retainAll(List.of(1));
    assertEquals(List.of(), findings());
  }

  @Test
  void stateProblemBecomesMoreSevereAsTheBudgetFills() {
    state.add(new StateUsage("broker 1", 69, 100, StateKind.GROUPS));
    state.add(new StateUsage("broker 2", 70, 100, StateKind.PRODUCER_IDS));
    state.add(new StateUsage("ZooKeeper server 3", 90, 100, null));

    assertEquals(
        List.of("CRITICAL state_filling:ZooKeeper server 3", "WARNING state_filling:broker 2"),
        findings());
    assertTrue(detect().get(1).impact().contains("the largest kind is producer ids"));
    assertTrue(detect().get(1).remedy().contains("-Xmx"));
  }

  private void addTopic(String name, int leader, List<Integer> replicas, List<Integer> isr) {
    Metadata.Response.Partition partition =
        new Metadata.Response.Partition((short) 0, 0, leader, 0, replicas, isr, List.of());
    topics.add(
        new Metadata.Response.Topic((short) 0, name, Uuid.ZERO, false, List.of(partition), 0));
  }

  private static ReplicaState voter(int id, long logEndOffset, long lastFetchMs) {
    return new ReplicaState(id, Uuid.ZERO, logEndOffset, lastFetchMs, lastFetchMs);
  }

  private static EnsembleHealth kraft(List<ReplicaState> voters) {
    return EnsembleHealth.of(
        QuorumHealth.of(
            new DescribeQuorum.Response.Partition(0, (short) 0, null, 1, 7, 49, voters, List.of()),
            List.of()));
  }

  private static EnsembleHealth zooKeeper(boolean hasQuorum, Role... roles) {
    List<Member> members = new ArrayList<>();
    for (Role role : roles) {
      members.add(new Member(members.size() + 1L, "zk:2181", role, null, null));
    }
    return new EnsembleHealth(EnsembleHealth.Type.ZOOKEEPER, hasQuorum, members);
  }

  private List<ClusterProblem> detect() {
    List<Metadata.Response.Broker> brokers =
        liveBrokers.stream()
            .map(id -> new Metadata.Response.Broker(id, "host" + id, 9092, null))
            .toList();
    Metadata.Response metadata =
        new Metadata.Response(0, brokers, "cluster", controllerId, topics, 0, (short) 0);
    KafkaState kafka =
        new KafkaState(
            metadata,
            controllerId,
            BrokerHealth.withFenced(BrokerHealth.of(metadata, logDirs, probeFailures), fenced),
            minIsr,
            hanging,
            lags,
            Map.of());
    return ClusterProblemDetector.detect(
        new ClusterHealthSnapshot(kafka, null, ensemble, state, true, List.of()));
  }

  private List<String> findings() {
    return detect().stream().map(problem -> problem.severity() + " " + problem.id()).toList();
  }
}
