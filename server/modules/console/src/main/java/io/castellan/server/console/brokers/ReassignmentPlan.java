package io.castellan.server.console.brokers;

import io.castellan.server.balance.BalanceGoal;
import io.castellan.server.balance.BalancePlan;
import io.castellan.server.balance.BalanceState;
import io.castellan.server.balance.LoadSnapshot;
import io.castellan.server.balance.ReassignmentCalls;
import io.castellan.server.balance.TrafficProbe;
import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.balance.core.Disk;
import io.castellan.server.balance.core.DiskChange;
import io.castellan.server.balance.core.Move;
import io.castellan.server.balance.core.PlanLimits;
import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A proposed partition reassignment, with one result page of the partitions that it would move.
 *
 * @param warnings what the plan does not achieve
 */
public record ReassignmentPlan(
    @OpenApiDescription("Identifies these moves; pass it to execute them") String planId,
    int replicasToCopy,
    long bytesToCopy,
    @OpenApiDescription(
            "Partitions that the plan leaves out because they have no leader to copy from")
        int leaderlessPartitions,
    List<BrokerChange> brokers,
    List<DiskLoad> disks,
    ListPage<PlannedMove> moves,
    List<String> warnings,
    @OpenApiDescription("Whether it can be executed with batched=true") boolean batchable,
    @OpenApiDescription("Whether it continues an unfinished run, which needs batched=true")
        boolean resumes) {
  /** The user sees a warning before a drain weakens the spread over racks. */
  private static final PlanLimits LIMITS = new PlanLimits(PlanLimits.DEFAULT.maxDiskUse(), false);

  /**
   * The parameters of a request for a reassignment plan: the brokers to drain or the topic to
   * change, if any, and the result page.
   */
  public record PlanGoal(
      @OpenApiDescription("The brokers to drain; none to balance the cluster") List<Integer> drain,
      @OpenApiDescription("The topic whose replication factor is to change") @Nullable String topic,
      @Nullable Integer replicationFactor,
      @Nullable Integer page,
      @Nullable Integer pageSize) {
    public PlanGoal {
      if ((topic == null) != (replicationFactor == null) || (topic != null && !drain.isEmpty())) {
        throw OperationException.badRequest(
            "topic and replicationFactor go together, and not with drain.");
      }
    }

    /** Returns what the plan is to do, such as {@code drain broker 3}. */
    public String purpose() {
      if (topic != null) {
        return "set the replication factor of topic " + topic + " to " + replicationFactor;
      }
      return drain.isEmpty()
          ? "balance the cluster"
          : "drain broker " + NumberAndTimeFormatter.list(drain);
    }
  }

  /** The load of a broker before and after the reassignment. */
  public record BrokerChange(
      int id,
      @Nullable String rack,
      int replicasBefore,
      int replicasAfter,
      int preferredLeadersBefore,
      int preferredLeadersAfter,
      long bytesBefore,
      long bytesAfter,
      @OpenApiDescription("An estimate of what is written to its replicas")
          long bytesPerSecondBefore,
      long bytesPerSecondAfter) {}

  /**
   * The planned reassignment of one partition. The first broker in each replica list is the
   * preferred leader.
   */
  public record PlannedMove(
      String topic,
      int partition,
      List<Integer> from,
      List<Integer> to,
      @OpenApiDescription("Empty if replicas are only reordered or removed") List<Integer> adding,
      long bytesToCopy,
      @OpenApiDescription(
              "Where brokers with several disks put a new replica, or move the one that they have")
          List<TargetDirectory> directories) {}

  /** The log directory that a broker's replica goes to. */
  public record TargetDirectory(int broker, String path) {}

  /** The logs on a disk before and after the reassignment, and how full it is. */
  public record DiskLoad(
      int broker,
      List<String> directories,
      boolean cordoned,
      @OpenApiDescription("Null if the broker does not report it; the percentages are then 0")
          @Nullable Long totalBytes,
      long bytesBefore,
      long bytesAfter,
      long percentBefore,
      long percentAfter) {
    static DiskLoad of(DiskChange change) {
      Disk disk = change.disk();
      return new DiskLoad(
          change.broker(),
          disk.paths(),
          !disk.isOpen(),
          disk.hasSize() ? disk.totalBytes() : null,
          change.bytesBefore(),
          change.bytesAfter(),
          Math.round(100 * disk.use(change.bytesBefore())),
          Math.round(100 * disk.use(change.bytesAfter())));
    }
  }

  /** Returns the end of a chart's scale. */
  public long max(ToLongFunction<BrokerChange> load) {
    return brokers.stream().mapToLong(load).max().orElse(0);
  }

  static ReassignmentPlan fetch(UserSession session, PlanGoal input, ShownPlans shown) {
    BalanceState state = BalanceCalls.state(session.kafka());
    BalancePlan plan = propose(session.kafka(), state, input);
    ClusterLoad cluster = plan.cluster();
    List<PlannedMove> planned = plan.moves().stream().map(move -> describe(move, cluster)).toList();
    return new ReassignmentPlan(
        shown.add(plan, input.purpose()),
        plan.moves().stream().mapToInt(move -> move.copying().size()).sum(),
        cluster.bytesToCopy(plan.moves()),
        (int)
            cluster.partitions().entrySet().stream()
                .filter(p -> input.topic() == null || p.getKey().topic().equals(input.topic()))
                .filter(p -> p.getValue().leader() < 0)
                .count(),
        brokerChanges(cluster, plan.moves()),
        DiskChange.of(cluster, plan.moves()).stream().map(DiskLoad::of).toList(),
        ListPage.of(planned, input.page(), input.pageSize()),
        Stream.concat(Stream.ofNullable(plan.obstacle()), plan.warnings().stream()).toList(),
        input.topic() == null && plan.obstacle() == null && state != BalanceState.UNKNOWN,
        state.unfinished() != null);
  }

  static BalancePlan propose(KafkaClusterClient kafka, BalanceState state, PlanGoal goal) {
    if (goal.topic() != null && goal.replicationFactor() != null) {
      if (state.unfinished() != null || !ReassignmentCalls.ongoing(kafka.cluster()).isEmpty()) {
        throw OperationException.conflict(
            "A reassignment is in progress. Wait until it completes, or cancel it.");
      }
      List<String> warnings = new ArrayList<>();
      LoadSnapshot snapshot =
          new LoadSnapshot(kafka.cluster(), failure -> warnings.add(failure.getMessage()));
      ClusterLoad cluster = TrafficProbe.measure(kafka.cluster(), snapshot.load());
      List<Move> moves =
          ReplicationPlan.propose(
              kafka, cluster.closing(state.drained()), goal.topic(), goal.replicationFactor());
      return new BalancePlan(
          BalanceGoal.REBALANCE, LIMITS, cluster, moves, List.of(), warnings, null);
    }
    if (!goal.drain().isEmpty() && state.unfinished() == null) {
      goal.drain().forEach(ClusterReplicaAssignment.fetch(kafka)::requireKnown);
    }
    return BalancePlan.propose(
        kafka.cluster(),
        state,
        goal.drain().isEmpty() ? BalanceGoal.REBALANCE : BalanceGoal.drain(goal.drain()),
        LIMITS);
  }

  private static PlannedMove describe(Move move, ClusterLoad cluster) {
    return new PlannedMove(
        move.partition().topic(),
        move.partition().partition(),
        move.from(),
        move.to(),
        move.adding(),
        cluster.bytesToCopy(List.of(move)),
        move.directories().entrySet().stream()
            .map(each -> new TargetDirectory(each.getKey(), each.getValue()))
            .toList());
  }

  private static List<BrokerChange> brokerChanges(ClusterLoad cluster, List<Move> moves) {
    Map<Integer, ClusterLoad.Share> planned = cluster.after(moves).shares();
    List<BrokerChange> changes = new ArrayList<>();
    cluster
        .shares()
        .forEach((id, before) -> {
          ClusterLoad.Broker broker = cluster.brokers().get(id);
          ClusterLoad.Share after = planned.getOrDefault(id, ClusterLoad.Share.NONE);
          changes.add(
              new BrokerChange(
                  id,
                  broker == null ? null : broker.rack(),
                  before.replicas(),
                  after.replicas(),
                  before.leaders(),
                  after.leaders(),
                  before.bytes(),
                  after.bytes(),
                  before.bytesPerSecond(),
                  after.bytesPerSecond()));
        });
    return changes;
  }
}
