package io.castellan.server.ops.health;

import static io.castellan.server.ops.health.ClusterProblem.Severity.CRITICAL;
import static io.castellan.server.ops.health.ClusterProblem.Severity.WARNING;
import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static io.castellan.server.text.NumberAndTimeFormatter.duration;
import static io.castellan.server.text.NumberAndTimeFormatter.number;

import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.health.PeerReport;
import io.castellan.server.health.StopRule;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.ops.client.EnsembleMember;
import io.castellan.server.ops.client.PartitionHealth;
import io.castellan.server.ops.health.AffectedResource.ResourceKind;
import io.castellan.server.ops.health.ClusterHealthSnapshot.KafkaState;
import io.castellan.server.ops.health.ClusterProblem.Severity;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Finds the problems in a snapshot of a cluster. It does no I/O and reads no clock. */
public final class ClusterProblemDetector {
  /** The disk usage, in percent, at which a log directory is reported with a warning. */
  public static final int DISK_WARNING_PERCENT = 85;

  /** The disk usage, in percent, at which a log directory is reported as critical. */
  public static final int DISK_CRITICAL_PERCENT = 95;

  /** The share of the state budget from which new state is about to be refused. */
  private static final double STATE_CRITICAL_SHARE = 0.9;

  private static final int MAX_LISTED = 8;

  private static final Map<String, String> INTERNAL_TOPIC_USERS =
      Map.of(
          "__consumer_offsets",
          "groups",
          "__transaction_state",
          "transactional producers",
          "__share_group_state",
          "share groups",
          "__remote_log_metadata",
          "remote logs");

  private final List<ClusterProblem> problems = new ArrayList<>();

  private ClusterProblemDetector() {}

  /** Returns the problems, the most severe first, and causes before their effects. */
  public static List<ClusterProblem> detect(ClusterHealthSnapshot snapshot) {
    ClusterProblemDetector detector = new ClusterProblemDetector();
    if (snapshot.ensemble() != null) {
      detector.checkEnsemble(snapshot.ensemble(), snapshot);
    }
    if (snapshot.kafkaFailure() != null) {
      detector.reportKafkaUnreachable(snapshot.kafkaFailure());
    }
    if (snapshot.kafka() != null) {
      detector.checkKafka(snapshot.kafka());
    }
    detector.checkVoterDisks(snapshot);
    snapshot.state().forEach(detector::checkState);
    detector.problems.addAll(NetworkProblems.detect(snapshot));
    return detector.problems.stream()
        .sorted(Comparator.comparing(ClusterProblem::severity).thenComparing(ClusterProblem::kind))
        .toList();
  }

  private void checkEnsemble(EnsembleHealth ensemble, ClusterHealthSnapshot snapshot) {
    boolean isZooKeeper = ensemble.type() == EnsembleHealth.Type.ZOOKEEPER;
    List<AffectedResource> resources =
        List.of(
            new AffectedResource(isZooKeeper ? ResourceKind.ENSEMBLE : ResourceKind.QUORUM, ""));
    if (!ensemble.hasQuorum()) {
      new Report(ClusterProblemKind.NO_QUORUM, "", CRITICAL)
          .summary(isZooKeeper ? "ZooKeeper has no quorum" : "The metadata quorum has no leader")
          .impact(
              (isZooKeeper ? "ZooKeeper's clients cannot write. " : "")
                  + "Kafka cannot elect leaders or change topics, and its metadata may be stale.")
          .remedy(
              isZooKeeper
                  ? "Start a majority of the ensemble's servers. If they are running, check that"
                      + " they reach each other on the ports of their server.N lines."
                  : "Start a majority of the controllers. If they are running, check that they"
                      + " reach each other at the addresses in controller.quorum.voters.")
          .affects(resources);
      return;
    }
    for (EnsembleHealth.Member member : ensemble.members()) {
      if (!member.role().isServing()
          && !isZooKeeper
          && isCutOff(member.id(), ensemble.leaderId(), snapshot)) {
        new Report(ClusterProblemKind.ENSEMBLE_MEMBER_DOWN, member.name(), WARNING)
            .summary("Voter " + member.name() + " is running, but is cut off from the leader")
            .impact("The others have a quorum, but tolerate fewer failures.")
            .remedy(
                "Check the network between it and voter "
                    + ensemble.leaderId()
                    + ". It rejoins by itself, so do not restart it, or another member meanwhile.")
            .affects(resources);
      } else if (!member.role().isServing()) {
        new Report(ClusterProblemKind.ENSEMBLE_MEMBER_DOWN, member.name(), WARNING)
            .summary((isZooKeeper ? "ZooKeeper server " : "Voter ") + member.name() + " is down")
            .impact(
                "It is not serving ("
                    + member.failure()
                    + "). The others have a quorum, but tolerate fewer failures.")
            .remedy(
                memberRemedy(member, isZooKeeper)
                    + " Do not restart another member until it is back.")
            .affects(resources);
      } else if (member.recordsBehind() != null) {
        new Report(ClusterProblemKind.VOTER_BEHIND, member.name(), WARNING)
            .summary(
                "Voter "
                    + member.name()
                    + " is "
                    + count(member.recordsBehind(), "record")
                    + " behind")
            .impact(
                "It fetches the metadata log, but does not catch up. If another voter fails, changes may have to wait for it.")
            .remedy(
                "A new voter catches up by itself. Otherwise, check its disk, its network and its log. Do not restart another voter until it has caught up.")
            .affects(resources);
      }
    }
  }

  /** A voter that responds may just have started, so that alone proves nothing. */
  private static boolean isCutOff(
      @Nullable Long voter, @Nullable Long leader, ClusterHealthSnapshot snapshot) {
    KafkaState kafka = snapshot.kafka();
    return voter != null
        && leader != null
        && (!snapshot.voterReports().reachesVoter(voter, leader)
            || (kafka != null && kafka.cutOff().has(voter)));
  }

  /** A controller that is also a broker has reported its fault as the broker. */
  private void checkVoterDisks(ClusterHealthSnapshot snapshot) {
    KafkaState kafka = snapshot.kafka();
    List<PeerReport> faulty =
        snapshot.voterReports().all().stream().filter(voter -> !voter.fault().isEmpty()).toList();
    boolean losesQuorum = 2 * faulty.size() >= snapshot.voterReports().all().size();
    for (PeerReport voter : faulty) {
      if (kafka == null || !kafka.crossCheck().brokers().has(voter.id())) {
        new Report(
                ClusterProblemKind.LOG_DIR_OFFLINE,
                Long.toString(voter.id()),
                losesQuorum ? CRITICAL : WARNING)
            .summary("Controller " + voter.id() + " cannot write to its disk")
            .impact(
                "It reports that "
                    + voter.fault()
                    + ". The metadata can change only while a majority of the controllers can write.")
            .remedy(
                "Free space on that disk, or enlarge it. Do not stop another controller meanwhile.")
            .affects(List.of(new AffectedResource(ResourceKind.QUORUM, "")));
      }
    }
  }

  private static String memberRemedy(EnsembleHealth.Member member, boolean isZooKeeper) {
    if (member.role() != EnsembleMember.Role.UNKNOWN) {
      return "The server is running, and its log says why it cannot join the leader. Check the network between them.";
    }
    return isZooKeeper
        ? "Start the server. If it is running, it is overloaded, or its client port cannot be reached from here."
        : "Start the server. If it is running, its log says why it cannot join the leader.";
  }

  private void checkState(StateUsage usage) {
    if (usage.share() < StateBudget.WARNING_SHARE) {
      return;
    }
    StateKind largest = usage.largest();
    new Report(
            ClusterProblemKind.STATE_FILLING,
            usage.node(),
            usage.share() >= STATE_CRITICAL_SHARE ? CRITICAL : WARNING)
        .summary(
            "Clients have filled "
                + (int) (100 * usage.share())
                + "% of the state budget of "
                + usage.node())
        .impact(
            "What they created takes "
                + bytes(usage.bytes())
                + " of the "
                + bytes(usage.limitBytes())
                + " that the heap has for it"
                + (largest == null
                    ? ""
                    : "; the largest kind is " + largest.label().replace('_', ' '))
                + ". Near the limit, new state is refused.")
        .remedy(
            "If the state is needed, restart the node with at least -Xmx"
                + StateBudget.heapMibFor(2 * usage.bytes())
                + "m, which has room for twice as much, and raise -D"
                + StateBudget.PROPERTY
                + " if it is set. "
                + stateRemedy(largest))
        .affects(List.of());
  }

  private static String stateRemedy(@Nullable StateKind largest) {
    if (largest == null) {
      return "The node's log names the largest kind; what you delete of it cannot be restored.";
    }
    return switch (largest) {
      case GROUPS ->
          "Look for a client that keeps using new group ids. Deleting unused groups (castellan group delete) makes room, but loses their committed offsets.";
      case MEMBERS -> "Look for consumers that are never closed, or that join with large metadata.";
      case TRANSACTIONAL_IDS ->
          "Look for a client that keeps using new transactional ids. A lower transactional.id.expiration.ms makes room, but fails producers that are idle for longer.";
      case PRODUCER_IDS ->
          "Look for a client that keeps creating producers. A lower producer.id.expiration.ms makes room, but below their delivery.timeout.ms a retry can duplicate records.";
      case TOPICS ->
          "Deleting unused topics (castellan topic delete) makes room, but loses their records.";
      case ACLS ->
          "Deleting unused ACLs, configs, users and tokens makes room, but changes who has access and which defaults apply.";
      case ZNODES ->
          "Deleting unused znodes makes room, but loses their data. Leave Kafka's znodes alone.";
      case EPHEMERAL_ZNODES, WATCHES ->
          "Find the ZooKeeper client that holds them, and restart it.";
      case SESSIONS -> "Find the ZooKeeper or AMQP client that holds them, and restart it.";
      case QUEUES ->
          "Deleting unused queues, exchanges and bindings makes room, but loses their messages.";
      case CLIENT_STATE ->
          "Clearing retained MQTT messages makes room, but new subscribers no longer get them.";
      case SCHEMAS ->
          "Deleting subjects permanently makes room, but records that use their schemas become unreadable.";
      case MESSAGES ->
          "Consume from the longest queues. A purge or a length limit discards their messages.";
    };
  }

  private void reportKafkaUnreachable(String failure) {
    new Report(ClusterProblemKind.KAFKA_UNREACHABLE, "", CRITICAL)
        .summary("Kafka is unreachable")
        .impact(failure)
        .remedy(
            "Check that a broker is running and read its log. If it is running, check the address"
                + " and the security protocol of this client.")
        .affects(List.of());
  }

  private void checkKafka(KafkaState kafka) {
    if (kafka.metadata().controllerId() < 0) {
      new Report(ClusterProblemKind.NO_CONTROLLER, "", CRITICAL)
          .summary("The cluster has no controller")
          .impact("No leaders are elected, and topics cannot be created or changed.")
          .remedy(
              "An election takes a few seconds. If this lasts, check that the ensemble has a quorum"
                  + " and that the brokers reach it; their logs show failed connections.")
          .affects(List.of());
    }
    Set<Integer> neededBrokers = checkPartitions(kafka);
    for (BrokerHealth broker : kafka.brokers()) {
      checkBroker(broker, neededBrokers.contains(broker.id()), kafka);
      checkDisks(broker, kafka);
    }
    kafka.tieringProblems().forEach(this::reportTiering);
    checkInternalTopics(kafka);
    checkTransactions(kafka);
    if (kafka.lags() != null) {
      // Only the first few are shown or sent, and abandoned groups have the largest lag.
      kafka.lags().stream()
          .sorted(
              Comparator.comparingLong(SampledGroupLag::idleMs)
                  .thenComparingLong(lag -> -lag.lag()))
          .forEach(this::checkLag);
    }
  }

  /**
   * Reports offline, under-min-ISR and under-replicated partitions. As in Kafka's metrics, a
   * partition under its min ISR also counts as under-replicated, and a leaderless partition counts
   * only as offline.
   *
   * @return the brokers whose missing replicas make partitions reject writes
   */
  private Set<Integer> checkPartitions(KafkaState kafka) {
    AffectedPartitions offline = new AffectedPartitions();
    boolean hasOnlyReplica = false;
    boolean hasOtherReplicas = false;
    AffectedPartitions underMinIsr = new AffectedPartitions();
    AffectedPartitions underReplicated = new AffectedPartitions();
    AffectedPartitions withoutSpare = new AffectedPartitions();
    var blockedCauses = new LagCauses(kafka);
    var lagCauses = new LagCauses(kafka);
    for (Metadata.Response.Topic topic : kafka.metadata().topics()) {
      String name = String.valueOf(topic.name());
      for (Metadata.Response.Partition partition : topic.partitions()) {
        PartitionHealth health = PartitionHealth.of(partition);
        if (health == PartitionHealth.OFFLINE) {
          // Only a replica of the last ISR can become the leader without losing records.
          List<Integer> isr = partition.isrNodes();
          offline.add(name, isr.isEmpty() ? partition.replicaNodes() : isr);
          hasOnlyReplica |= partition.replicaNodes().size() == 1;
          hasOtherReplicas |= partition.replicaNodes().size() > 1;
        } else if (health == PartitionHealth.UNDER_REPLICATED) {
          List<Integer> outOfSync = new ArrayList<>(partition.replicaNodes());
          outOfSync.removeAll(partition.isrNodes());
          underReplicated.add(name, lagCauses.explain(partition.leaderId(), outOfSync));
          List<Integer> isr = partition.isrNodes();
          int minIsr = kafka.minIsr().of(name, partition.leaderId());
          withoutSpare.add(
              name,
              isr.stream()
                  .filter(id ->
                      !StopRule.partition(id, name, partition.replicaNodes(), isr, minIsr).isSafe())
                  .toList());
          if (isr.size() < minIsr) {
            underMinIsr.add(name, blockedCauses.explain(partition.leaderId(), outOfSync));
          }
        }
      }
    }
    if (offline.total > 0) {
      new Report(ClusterProblemKind.OFFLINE_PARTITIONS, "", CRITICAL)
          .summary(offline.subject("has", "have") + " no leader")
          .impact("Clients can neither produce to nor consume from such a partition.")
          .remedy(
              bringBack(offline, kafka, "its log says why they are offline, such as a missing disk")
                  + (hasOtherReplicas
                      ? " If their data is lost, an unclean leader election (kafka-leader-election.sh --election-type unclean) lets a running out-of-sync replica lead, which loses the records that it lacks."
                      : "")
                  + (hasOnlyReplica
                      ? " A partition with one replica has no other copy. If its disk is gone for good, run the broker on an empty one; castellan accept-loss on that machine then lets the partition start empty, which loses its records."
                      : ""))
          .affects(offline.resources());
    }
    if (underMinIsr.total > 0) {
      new Report(ClusterProblemKind.UNDER_MIN_ISR, "", CRITICAL)
          .summary(underMinIsr.subject("has", "have") + " too few in-sync replicas")
          .impact("The ISR is smaller than min.insync.replicas, so producers with acks=all fail.")
          .remedy(
              blockedCauses.remedy(
                      underMinIsr.brokers.isEmpty()
                          ? ""
                          : bringBack(
                              underMinIsr, kafka, "check its disk and its network to the leaders"))
                  + (blockedCauses.anyLeaderCanWrite()
                      ? " To accept writes with less durability meanwhile, lower the topic's min.insync.replicas with castellan topic alter."
                      : ""))
          .affects(underMinIsr.resources());
    }
    if (underReplicated.total > 0) {
      new Report(ClusterProblemKind.UNDER_REPLICATED, "", WARNING)
          .summary(underReplicated.subject("is", "are") + " under-replicated")
          .impact(
              "Some replicas are not in sync, so fewer failures can be tolerated."
                  + (withoutSpare.brokers.isEmpty()
                      ? ""
                      : " Writes depend on "
                          + withoutSpare.brokerNames()
                          + ", which must not be stopped now."))
          .remedy(
              lagCauses.remedy(
                  underReplicated.brokers.isEmpty()
                      ? ""
                      : "Check "
                          + underReplicated.brokerNames()
                          + ". Replicas catch up by themselves after a restart or a reassignment. If they"
                          + " do not, look at the disk, the network and any replication throttle."))
          .affects(underReplicated.resources());
    }
    Set<Integer> needed = new HashSet<>(offline.brokers);
    needed.addAll(underMinIsr.brokers);
    return needed;
  }

  /** Starting a broker is no advice for one that is running. */
  private static String bringBack(AffectedPartitions affected, KafkaState kafka, String ifRunning) {
    return "Bring back the replicas on "
        + affected.brokerNames()
        + "."
        + BrokerHealth.responding(kafka.brokers()).stream()
            .filter(affected.brokers::contains)
            .findFirst()
            .map(id -> " Broker " + id + " is running, so " + ifRunning + ".")
            .orElse("");
  }

  private void reportTiering(String node, String cause) {
    new Report(ClusterProblemKind.TIERED_STORAGE_FAILING, node, WARNING)
        .summary("Tiered storage is failing on " + node)
        .impact(cause)
        .remedy(
            "Fix that cause; the broker keeps retrying. Meanwhile, records in remote storage may be unreadable, and the disks fill, because a segment stays until it is uploaded.")
        .affects(List.of());
  }

  /** A coordinator's topic keeps the one replica that it got while the cluster had one broker. */
  private void checkInternalTopics(KafkaState kafka) {
    if (kafka.brokers().size() < 2) {
      return;
    }
    for (Metadata.Response.Topic topic : kafka.metadata().topics()) {
      String name = String.valueOf(topic.name());
      String users = INTERNAL_TOPIC_USERS.get(name);
      if (users != null
          && topic.partitions().stream()
              .anyMatch(partition -> partition.replicaNodes().size() == 1)) {
        new Report(ClusterProblemKind.UNREPLICATED_INTERNAL_TOPIC, name, WARNING)
            .summary(name + " has only one replica")
            .impact(
                "While one broker is down, the "
                    + users
                    + " whose state it holds stop. If its disk fails, that state is lost.")
            .remedy(
                "The replication factor in server.properties applies only when the topic is created. Raise it on the topic's page in the console, or download the plan from the console's overview and execute it:")
            .command(
                "kafka-reassign-partitions.sh --bootstrap-server "
                    + kafka.bootstrapServer()
                    + " --reassignment-json-file "
                    + name
                    + ".json --execute")
            .affects(List.of(new AffectedResource(ResourceKind.TOPIC, name)));
      }
    }
  }

  private void checkBroker(BrokerHealth broker, boolean isNeededForWrites, KafkaState kafka) {
    String id = Integer.toString(broker.id());
    List<AffectedResource> ifFenced =
        broker.replicas() > 0
            ? resources(broker)
            : List.of(new AffectedResource(ResourceKind.QUORUM, ""));
    if (broker.fenced() && kafka.cutOff().has(broker.id())) {
      Integer controller = kafka.controllerId();
      new Report(ClusterProblemKind.BROKER_DOWN, id, isNeededForWrites ? CRITICAL : WARNING)
          .summary("Broker " + id + " is running, but is cut off from the controller")
          .impact(
              "It holds "
                  + count(broker.replicas(), "replica")
                  + ", but is fenced, and may give old metadata to clients."
                  + (controller == null || kafka.cutOff().reachesVoter(broker.id(), controller)
                      ? ""
                      : " It cannot connect to controller " + controller + "."))
          .remedy(
              "Check the network between this broker and the controllers, and its log. Do not restart it: it rejoins by itself when it reaches the controller.")
          .affects(ifFenced);
    } else if (broker.fenced()) {
      new Report(ClusterProblemKind.BROKER_DOWN, id, isNeededForWrites ? CRITICAL : WARNING)
          .summary("Broker " + id + " is down")
          .impact(
              "It holds "
                  + count(broker.replicas(), "replica")
                  + ", but is fenced: it has stopped, is still starting, or does not reach the controller.")
          .remedy(
              "Start the broker; if it is running, its log says what it waits for. If it is gone for good, reassign its replicas, and remove it with kafka-cluster.sh unregister. Records that only it had are then lost.")
          .affects(ifFenced);
    } else if (broker.status() == BrokerHealth.Status.DOWN) {
      new Report(ClusterProblemKind.BROKER_DOWN, id, isNeededForWrites ? CRITICAL : WARNING)
          .summary("Broker " + id + " is down")
          .impact(
              "It holds "
                  + count(broker.replicas(), "replica")
                  + ", but is not registered with the cluster.")
          .remedy(
              "Start the broker; the end of its log says why it stopped. If it is running, check that it reaches ZooKeeper or the controllers. If it is gone for good,"
                  + " start a new broker with the same id, or reassign its replicas. Records that only it had are then lost.")
          .affects(resources(broker));
    } else if (broker.slow()) {
      new Report(ClusterProblemKind.BROKER_UNREACHABLE, id, WARNING)
          .summary("Broker " + id + " is slow to respond")
          .impact(broker.failure() + " It is still registered, so its clients wait for it too.")
          .remedy(
              "Check the broker's CPU, disks, garbage collection and network. If it is frozen, the"
                  + " others take over its partitions when its session expires.")
          .affects(resources(broker));
    } else if (broker.status() == BrokerHealth.Status.UNREACHABLE) {
      new Report(ClusterProblemKind.BROKER_UNREACHABLE, id, CRITICAL)
          .summary("Broker " + id + " is unreachable at its advertised address " + broker.address())
          .impact(broker.failure() + " Clients are sent to the same address.")
          .remedy(
              "A broker that has just crashed or lost its network looks like this until its session"
                  + " expires. If this lasts, check DNS and firewalls, and set the broker's"
                  + " advertised.listeners to an address that clients can reach.")
          .affects(resources(broker));
    }
  }

  /**
   * A disk that hangs, or is over a quota, looks well in DescribeLogDirs. A full one is reported as
   * the broker's fault and not as filling, because an operator who ignores filling disks still
   * expects writes to work.
   */
  private void checkDisks(BrokerHealth broker, KafkaState kafka) {
    String fault = kafka.crossCheck().brokers().get(broker.id()).fault();
    boolean canMove =
        kafka.brokers().stream().anyMatch(other -> other.id() != broker.id() && mayHaveRoom(other));
    long full = broker.logDirs().stream().filter(BrokerHealth.LogDir::hasNoRoom).count();
    boolean isFull = full > 0;
    // A report has room for one fault, so several full directories are also listed one by one.
    broker.logDirs().stream()
        .filter(directory -> fault.isEmpty() || full > 1 || !directory.hasNoRoom())
        .forEach(directory -> checkLogDir(broker, directory, canMove));
    if (!fault.isEmpty()) {
      new Report(ClusterProblemKind.LOG_DIR_OFFLINE, Integer.toString(broker.id()), CRITICAL)
          .summary("Broker " + broker.id() + " cannot write to a disk")
          .impact("It reports that " + fault + ". Writes that depend on its replicas there fail.")
          .remedy(
              (isFull
                      ? spaceRemedy(canMove)
                      : "Check that disk, its free space, its quota and its inodes; the broker's log has the details.")
                  + " The broker goes on by itself when the disk works again.")
          .affects(resources(broker));
    }
  }

  private static boolean mayHaveRoom(BrokerHealth broker) {
    return broker.logDirs().isEmpty()
        || broker.logDirs().stream()
            .filter(BrokerHealth.LogDir::online)
            .anyMatch(directory ->
                Objects.requireNonNullElse(directory.usedPercent(), 0) < DISK_WARNING_PERCENT);
  }

  private static String spaceRemedy(boolean canMove) {
    return "Enlarge the volume"
        + (canMove ? ", or move replicas to brokers with more room with castellan rebalance" : "")
        + ". A lower retention.ms or retention.bytes (castellan topic alter) also frees space, but deletes the oldest records, read or not.";
  }

  private void checkLogDir(BrokerHealth broker, BrokerHealth.LogDir directory, boolean canMove) {
    String subject = broker.id() + ":" + directory.path();
    Integer used = directory.usedPercent();
    if (!directory.online()) {
      new Report(ClusterProblemKind.LOG_DIR_OFFLINE, subject, CRITICAL)
          .summary("A log directory of broker " + broker.id() + " is offline")
          .impact("The replicas in " + directory.path() + " are unavailable.")
          .remedy(
              "The broker's log has the I/O error. Repair or mount the disk, and restart the broker. Replacing it, or removing the directory from log.dirs, loses the partitions that have no in-sync replica elsewhere.")
          .affects(resources(broker));
    } else if (used != null && used >= DISK_WARNING_PERCENT) {
      new Report(
              ClusterProblemKind.LOG_DIR_FILLING,
              subject,
              used >= DISK_CRITICAL_PERCENT ? CRITICAL : WARNING)
          .summary("A disk of broker " + broker.id() + " is " + used + "% full")
          .impact(
              directory.path()
                  + " has "
                  + bytes(directory.usableBytes())
                  + (directory.hasNoRoom()
                      ? " left, so its replicas cannot take writes."
                      : " left. Produce requests fail once it is full."))
          .remedy(spaceRemedy(canMove))
          .affects(resources(broker));
    }
  }

  private static List<AffectedResource> resources(BrokerHealth broker) {
    return List.of(new AffectedResource(ResourceKind.BROKER, Integer.toString(broker.id())));
  }

  private void checkTransactions(KafkaState kafka) {
    List<HangingTransaction> hanging = kafka.hangingTransactions();
    if (hanging.isEmpty()) {
      return;
    }
    HangingTransaction first = hanging.get(0);

    new Report(ClusterProblemKind.HANGING_TRANSACTIONS, "", CRITICAL)
        .summary(
            count(hanging.size(), "transaction")
                + (hanging.size() == 1 ? " is" : " are")
                + " hanging")
        .impact(
            "No coordinator will end such a transaction, so read_committed consumers and log"
                + " compaction cannot get past it.")
        .remedy(
            "Copy the records that you need with a read_uncommitted consumer, because an abort discards them. Then abort "
                + (hanging.size() == 1
                    ? "the transaction:"
                    : "the first, and come back for the next:"))
        .command(first.abortCommand() + " --bootstrap-server " + kafka.bootstrapServer())
        .affects(
            hanging.stream()
                .map(HangingTransaction::partition)
                .distinct()
                .map(id -> new AffectedResource(ResourceKind.PARTITION, id.toString(), id.topic()))
                .toList());
  }

  private void checkLag(SampledGroupLag lag) {
    if (!lag.isAboveThreshold() && lag.growth() <= 0) {
      return;
    }
    String remedy =
        lag.idleMs() > 0
            ? "The group has no members and has not committed since the previous sample. Start its consumers. Deleting the group (castellan group delete) ends this report, but loses its committed offsets."
            : "Check with castellan group describe that the group's consumers are running and are not stuck on one partition. If they"
                + " are too slow, add consumers, up to the number of partitions.";
    var group = new AffectedResource(ResourceKind.GROUP, lag.group());
    List<AffectedResource> resources = List.of(group);
    if (lag.isAboveThreshold()) {
      new Report(ClusterProblemKind.HIGH_LAG, lag.group(), WARNING)
          .summary("Group " + group.label() + " is " + count(lag.lag(), "record") + " behind")
          .impact("Its configured threshold is " + number(lag.threshold()) + ".")
          .remedy(remedy)
          .affects(resources);
    }
    if (lag.growth() > 0) {
      new Report(ClusterProblemKind.GROWING_LAG, lag.group(), WARNING)
          .summary("Group " + group.label() + " is falling behind")
          .impact(
              "Its lag has grown by "
                  + count(lag.growth(), "record")
                  + " in "
                  + duration(lag.windowMs())
                  + ", to "
                  + number(lag.lag())
                  + ".")
          .remedy(remedy)
          .affects(resources);
    }
  }

  /**
   * The partitions that share a problem, such as being under-replicated, and the brokers that host
   * their missing replicas.
   */
  private static final class AffectedPartitions {
    private final Map<String, Integer> countByTopic = new TreeMap<>();
    private final Set<Integer> brokers = new TreeSet<>();
    private int total;

    void add(String topic, Collection<Integer> missingBrokers) {
      total++;
      countByTopic.merge(topic, 1, Integer::sum);
      brokers.addAll(missingBrokers);
    }

    String subject(String singularVerb, String pluralVerb) {
      return count(total, "partition") + " " + (total == 1 ? singularVerb : pluralVerb);
    }

    String brokerNames() {
      return NetworkProblems.names("broker", brokers);
    }

    /** Returns the affected topics, sorted by descending number of affected partitions. */
    List<AffectedResource> resources() {
      return countByTopic.entrySet().stream()
          .sorted(Map.Entry.<String, Integer>comparingByValue().reversed())
          .map(topic -> new AffectedResource(ResourceKind.TOPIC, topic.getKey()))
          .toList();
    }
  }

  /**
   * A builder for one reported cluster problem. Calling {@link #affects} finishes the problem and
   * adds it to the list of detected problems.
   */
  private final class Report {
    private final ClusterProblemKind kind;
    private final String subject;
    private final Severity severity;
    private @Nullable String summary;
    private @Nullable String impact;
    private @Nullable String remedy;
    private @Nullable String command;

    Report(ClusterProblemKind kind, String subject, Severity severity) {
      this.kind = kind;
      this.subject = subject;
      this.severity = severity;
    }

    Report summary(String text) {
      summary = text;
      return this;
    }

    Report impact(String text) {
      impact = text;
      return this;
    }

    Report remedy(String text) {
      remedy = text;
      return this;
    }

    Report command(String text) {
      command = text;
      return this;
    }

    void affects(List<AffectedResource> resources) {
      List<AffectedResource> shown = resources.stream().limit(MAX_LISTED).toList();
      problems.add(
          new ClusterProblem(
              kind,
              subject,
              severity,
              Objects.requireNonNull(summary),
              Objects.requireNonNull(impact),
              Objects.requireNonNull(remedy),
              command,
              shown,
              resources.size() - shown.size()));
    }
  }
}
