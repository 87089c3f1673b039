package io.castellan.server.ops.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeCluster;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.message.DescribeQuorum.Response.ReplicaState;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.health.PeerReport;
import io.castellan.server.health.PeerReports;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.ops.client.EnsembleMember.Role;
import io.castellan.server.ops.health.BrokerHealth.LogDir;
import io.castellan.server.ops.health.ClusterHealthSnapshot.KafkaState;
import io.castellan.server.ops.health.EnsembleHealth.Member;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Each test changes a healthy cluster of three brokers, and checks the problems that result. */
class ClusterProblemDetectorTest {
  private static final List<Integer> ALL = List.of(1, 2, 3);
  private static final String FULL = "a log directory is full (/a)";

  private final List<Integer> liveBrokers = new ArrayList<>(ALL);
  private final List<Metadata.Response.Topic> topics = new ArrayList<>();
  private final Map<String, Integer> minIsr = new HashMap<>();
  private final Map<Integer, Integer> brokerMinIsr = new HashMap<>();
  private final Map<Integer, List<LogDir>> logDirs = new HashMap<>();
  private final Map<Integer, String> probeFailures = new HashMap<>();
  private final List<HangingTransaction> hanging = new ArrayList<>();
  private final List<SampledGroupLag> lags = new ArrayList<>();
  private final List<StateUsage> state = new ArrayList<>();
  private final List<DescribeCluster.Response.Broker> fenced = new ArrayList<>();
  private final Set<Integer> slow = new HashSet<>();
  private final Map<Integer, String> stale = new HashMap<>();
  private final List<PeerReport> brokerReports = new ArrayList<>();
  private final List<PeerReport> voterReports = new ArrayList<>();
  private final List<PeerReport> cutOff = new ArrayList<>();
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
  void uncleanElectionIsNoRemedyForAPartitionWithOneReplica() {
    addTopic("single", -1, List.of(3), List.of(3));

    String remedy = detect().get(0).remedy();
    assertTrue(remedy.contains("Broker 3 is running, so its log says why"), remedy);
    assertTrue(remedy.contains("castellan accept-loss"), remedy);
    assertFalse(remedy.contains("unclean"), remedy);
    topics.clear();
    addTopic("orders", -1, ALL, List.of(3));
    assertTrue(detect().get(0).remedy().contains("unclean"));
    assertFalse(detect().get(0).remedy().contains("accept-loss"));
  }

  @Test
  void slowBrokerIsAWarningThatDoesNotBlameItsAddress() {
    probeFailures.put(2, "The broker did not respond within 4 s.");
    slow.add(2);

    assertEquals(List.of("WARNING broker_unreachable:2"), findings());
    assertFalse(detect().get(0).toString().contains("advertised"));
  }

  @Test
  void brokenLinkIsCriticalWhileWritesWaitForIt() {
    brokerReports.add(PeerReport.ofBroker(2, true, Set.of(3L), Set.of(), "", 1));
    addTopic("shrunk", 3, ALL, List.of(1, 3));
    assertEquals(List.of("WARNING link_down", "WARNING under_replicated"), findings());
    assertEquals("Broker 2 cannot connect to broker 3", detect().get(0).summary());

    addTopic("stalled", 3, ALL, ALL);
    assertEquals("CRITICAL link_down", findings().get(0));
  }

  @Test
  void linkToANodeThatIsDownIsNoProblemOfItsOwn() {
    brokerReports.add(PeerReport.ofBroker(2, true, Set.of(3L), Set.of(), "", 1));
    probeFailures.put(3, "Connection refused.");
    voterReports.add(PeerReport.ofVoter(1, Set.of(3L), ""));
    ensemble = zooKeeper(true, Role.LEADER, Role.FOLLOWER, Role.UNKNOWN);

    assertEquals(
        List.of("CRITICAL broker_unreachable:3", "WARNING ensemble_member_down:3"), findings());
  }

  @Test
  void brokerWithoutCurrentMetadataOrAWorkingDiskIsAProblem() {
    stale.put(1, "topic orders");
    brokerReports.add(PeerReport.ofBroker(2, false, Set.of(), Set.of(), "", 1));
    brokerReports.add(
        PeerReport.ofBroker(3, true, Set.of(), Set.of(), "a log directory is full (/a)", 1));

    assertEquals(
        List.of(
            "CRITICAL log_dir_offline:3", "WARNING stale_metadata:1", "WARNING stale_metadata:2"),
        findings());
  }

  @Test
  void leadersOwnMinIsrCounts() {
    addTopic("orders", 2, ALL, List.of(2));
    minIsr.put("orders", 1);
    brokerMinIsr.put(1, 2);
    assertEquals(List.of("WARNING under_replicated"), findings());

    brokerMinIsr.put(2, 2);
    assertEquals("CRITICAL under_min_isr", findings().get(0));
  }

  @Test
  void fullDiskIsMoreThanAFillingOne() {
    logDirs.put(3, List.of(new LogDir("/a", true, 100L, 0L)));
    brokerReports.add(PeerReport.ofBroker(3, true, Set.of(), Set.of(), FULL, 1));

    assertEquals(List.of("CRITICAL log_dir_offline:3"), findings());
    assertTrue(detect().get(0).remedy().contains("castellan rebalance"));
    logDirs.put(3, List.of(new LogDir("/a", true, 100L, 0L), new LogDir("/b", true, 100L, 0L)));
    assertEquals(
        List.of(
            "CRITICAL log_dir_offline:3",
            "CRITICAL log_dir_filling:3:/a",
            "CRITICAL log_dir_filling:3:/b"),
        findings());
    assertEquals("/b has 0 B left, so its replicas cannot take writes.", detect().get(2).impact());
  }

  @Test
  void whenAllDisksAreFullTheOnlyRemedyIsSpace() {
    for (int id : ALL) {
      logDirs.put(id, List.of(new LogDir("/a", true, 100L, 0L)));
    }
    brokerReports.add(PeerReport.ofBroker(1, true, Set.of(), Set.of(), FULL, 1));
    addTopic("orders", 1, ALL, List.of(1));
    minIsr.put("orders", 2);

    assertFalse(detect().toString().contains("rebalance"));
    assertEquals(
        "Free space on brokers 1, 2, 3, where a disk takes no writes, or repair that disk. The replicas then catch up by themselves.",
        problem("under_min_isr").remedy());
    assertEquals(problem("under_min_isr").remedy(), problem("under_replicated").remedy());

    logDirs.remove(1);
    brokerReports.clear();
    assertTrue(problem("under_min_isr").remedy().contains("lower the topic's min.insync.replicas"));
  }

  @Test
  void followersThatCannotReachTheirLeaderAreNotBlamed() {
    brokerReports.add(PeerReport.ofBroker(2, true, Set.of(1L), Set.of(), "", 1));
    brokerReports.add(PeerReport.ofBroker(3, true, Set.of(1L), Set.of(), "", 1));
    addTopic("orders", 1, ALL, List.of(1));
    minIsr.put("orders", 2);

    String link = "Followers cannot connect to their leader, so check the network from ";
    for (String id : List.of("under_min_isr", "under_replicated")) {
      assertTrue(problem(id).remedy().startsWith(link + "brokers 2, 3 to broker 1."), id);
    }
    liveBrokers.remove(Integer.valueOf(3));
    assertTrue(
        problem("under_min_isr")
            .remedy()
            .startsWith("Bring back the replicas on broker 3. " + link + "broker 2 to broker 1."));
    assertTrue(findings().contains("CRITICAL broker_down:3"));
  }

  @Test
  void fencedNodeThatIsRunningIsCutOffAndNotDown() {
    liveBrokers.remove(Integer.valueOf(3));
    addTopic("orders", 1, ALL, List.of(1, 2));
    fenced.add(new DescribeCluster.Response.Broker(3, "host", 9092, null, true));
    ensemble = kraft(List.of(voter(1, 50, 100_000), voter(2, 49, 99_500), voter(3, 40, 60_000)));
    voterReports.add(PeerReport.ofVoter(3, Set.of(), ""));
    assertEquals("Broker 3 is down", problem("broker_down:3").summary());
    assertEquals("Voter 3 is down", problem("ensemble_member_down:3").summary());

    cutOff.add(PeerReport.ofBroker(3, false, Set.of(), Set.of(1L), "", 1));
    ClusterProblem broker = problem("broker_down:3");
    assertEquals(ClusterProblem.Severity.WARNING, broker.severity());
    assertEquals("Broker 3 is running, but is cut off from the controller", broker.summary());
    assertTrue(broker.impact().endsWith("It cannot connect to controller 1."));
    assertTrue(broker.remedy().contains("Do not restart it"));
    assertEquals("Broker 3 cannot connect to controller 1", problem("link_down").summary());
    String voter = "Voter 3 is running, but is cut off from the leader";
    assertEquals(voter, problem("ensemble_member_down:3").summary());

    cutOff.clear();
    voterReports.set(0, PeerReport.ofVoter(3, Set.of(1L), ""));
    assertEquals(voter, problem("ensemble_member_down:3").summary());
  }

  @Test
  void fullDiskOfASeparateControllerIsCriticalOnceAMajorityCannotWrite() {
    voterReports.add(PeerReport.ofVoter(7, Set.of(), ""));
    voterReports.add(PeerReport.ofVoter(8, Set.of(), ""));
    voterReports.add(PeerReport.ofVoter(9, Set.of(), "a disk is full"));
    assertEquals(List.of("WARNING log_dir_offline:9"), findings());

    voterReports.set(1, PeerReport.ofVoter(8, Set.of(), "a disk is full"));
    assertEquals(List.of("CRITICAL log_dir_offline:8", "CRITICAL log_dir_offline:9"), findings());
  }

  @Test
  void controllersThatGiveNoReportAreNotedBesideBrokersThatDo() {
    PeerReports two =
        PeerReports.of(
            List.of(PeerReport.ofVoter(1, Set.of(), ""), PeerReport.ofVoter(2, Set.of(), "")));
    var crossCheck = new CrossCheck(1, Map.of(), two, two, List.of());
    List<ReplicaState> voters = List.of(voter(1, 49, 0), voter(2, 49, 0), voter(3, 49, 0));
    List<SkippedHealthCheck> skipped = new ArrayList<>();

    NetworkProblems.noteUncheckedLinks(
        crossCheck, List.of(1, 2), kraft(voters.subList(0, 2)), skipped);
    assertEquals(List.of(), skipped);
    NetworkProblems.noteUncheckedLinks(crossCheck, List.of(1, 2), kraft(voters), skipped);
    assertEquals("Whether controller 3 reaches the others", skipped.get(0).what());
    NetworkProblems.noteUncheckedLinks(crossCheck, List.of(4, 1, 3), null, skipped);
    assertEquals("Whether brokers 3, 4 reach the others", skipped.get(1).what());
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
        "castellan transaction abort --topic orders --partition 4 --start-offset 120 --bootstrap-server host2:9092",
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
            BrokerHealth.withFenced(
                BrokerHealth.of(metadata, logDirs, probeFailures, slow), fenced),
            new CrossCheck(1, stale, PeerReports.of(brokerReports), PeerReports.NONE, List.of()),
            PeerReports.of(cutOff),
            new MinIsrValues(minIsr, minIsr.keySet(), brokerMinIsr),
            hanging,
            lags,
            Map.of());
    return ClusterProblemDetector.detect(
        new ClusterHealthSnapshot(
            kafka, null, ensemble, PeerReports.of(voterReports), state, true, List.of()));
  }

  private ClusterProblem problem(String id) {
    return detect().stream().filter(problem -> problem.id().equals(id)).findFirst().orElseThrow();
  }

  private List<String> findings() {
    return detect().stream().map(problem -> problem.severity() + " " + problem.id()).toList();
  }
}
