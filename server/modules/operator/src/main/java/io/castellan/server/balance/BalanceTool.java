package io.castellan.server.balance;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.balance.core.ClusterLoad;
import io.castellan.server.balance.core.PlanException;
import io.castellan.server.balance.core.PlanLimits;
import io.castellan.server.cli.CommandRunner;
import io.castellan.server.cli.Invocation;
import io.castellan.server.config.BalanceKeys;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.admin.ConfigAdmin;
import java.io.IOException;
import java.io.PrintStream;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The commands {@code castellan rebalance} and {@code castellan drain}. */
final class BalanceTool {

  private static final BrokerClientConfig CLIENT_CONFIG =
      new BrokerClientConfig("castellan-balance", 5_000, 20_000, 256 << 20);

  private final ClusterClient client;
  private final BalanceOptions options;
  private final BalanceGoal goal;
  private final PlanPrinter printer;

  private BalanceTool(
      ClusterClient client, BalanceOptions options, BalanceGoal goal, PrintStream out) {
    this.client = client;
    this.options = options;
    this.goal = goal;
    this.printer = new PlanPrinter(out);
  }

  /**
   * Runs {@code drain} if its options are given, or else {@code rebalance}. Returns the exit code.
   */
  static int run(BalanceOptions options, BalanceOptions.@Nullable Drain drain, Invocation call)
      throws IOException, InterruptedException {
    options.validate(drain != null && drain.check);
    ClusterClient client = call.connect(options.cluster.resolve(call), CLIENT_CONFIG);
    BalanceGoal goal = drain == null ? BalanceGoal.REBALANCE : BalanceGoal.drain(drain.brokers);
    BalanceTool tool = new BalanceTool(client, options, goal, call.terminal().out());
    try {
      QuorumProbe.avoidStaleBrokers(client);
      if (drain != null && drain.check) {
        return tool.checkDrained(drain.ifExists) ? 0 : CommandRunner.EXIT_FAILURE;
      } else if (options.cancel) {
        tool.cancel();
      } else {
        tool.plan(
            new PlanLimits(
                options.maxDiskPercent / 100.0, drain == null || !drain.allowFewerRacks));
      }
      return 0;
    } catch (PlanException e) {
      call.terminal().notice(String.valueOf(e.getMessage()));
      return CommandRunner.EXIT_FAILURE;
    }
  }

  private void plan(PlanLimits limits) throws InterruptedException {
    BalanceState state = BalanceState.fetch(client);
    BalancePlan plan = BalancePlan.propose(client, state, goal, limits);
    plan.requireComplete();
    printer.print(plan, options);
    boolean drains = goal.kind() == BalanceGoal.Kind.DRAIN;
    if (!drains && plan.moves().isEmpty() && state.unfinished() == null) {
      long electable =
          plan.cluster().partitions().values().stream()
              .filter(ClusterLoad.Partition::isElectable)
              .count();
      printer.onNotice(
          "Nothing to move: the brokers are as even as racks, disks and partition sizes allow.");
      if (electable == 0) {
        return;
      }
      printer.onNotice(
          "The plan only elects the preferred leader of " + count(electable, "partition") + ".");
    }
    if (!options.execute) {
      printer.onNotice(
          state.unfinished() == null
              ? "Nothing was changed. Add --execute to run the plan."
              : "The "
                  + state.unfinished()
                  + " is running or was interrupted. Add --execute to continue here.");
      return;
    }
    long patienceMs = 1000L * options.waitSeconds;
    BalanceRun run = new BalanceRun(client, plan, options.bytesPerSecond(), patienceMs, printer);
    printer.onNotice(
        "If this is interrupted, the current batch goes on. Repeat the command to resume, or use --cancel.");
    run.finish().forEach(printer::onNotice);
  }

  private void cancel() {
    BalanceState state = BalanceState.fetch(client);
    Set<Integer> marked = new TreeSet<>(goal.brokers());
    marked.retainAll(state.drained());
    if (marked.isEmpty() || goal.equals(state.unfinished())) {
      state.requireFreeFor(goal);
      RunCanceller.cancel(client, printer::onNotice);
    }
    BalanceState.fetch(client).unmarkDrained(client, marked);
    for (int id : goal.brokers()) {
      if (new ConfigAdmin(client).delete(id, BalanceKeys.EMPTIED)) {
        marked.add(id);
      }
    }
    if (marked.isEmpty() && state.unfinished() == null) {
      printer.onNotice("There is nothing to cancel.");
    }
    marked.forEach(id -> printer.onNotice("Broker " + id + " may get replicas again."));
  }

  private boolean checkDrained(boolean ifExists) {
    DrainCheck check = new DrainCheck(client, new LoadSnapshot(client), goal.brokers());
    if (!ifExists) {
      check.requireKnown();
    }
    return check.canSwitchOff(printer::onNotice);
  }
}
