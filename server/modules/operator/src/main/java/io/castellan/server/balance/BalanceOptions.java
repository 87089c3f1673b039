package io.castellan.server.balance;

import io.castellan.server.balance.core.PlanLimits;
import io.castellan.server.cli.ClusterOptions;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.Invocation;
import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options that {@code castellan rebalance} and {@code castellan drain} share. */
@Command(
    name = "rebalance",
    description =
        "Shows a plan that evens out the disks, the traffic, and each topic's replicas and leaders. Nothing moves without --execute.",
    footer = "Exit codes: 0 success, 1 refused or failed, 2 invalid arguments.")
public final class BalanceOptions implements CommandAction {
  /** The options of {@code castellan drain}. */
  @Command(
      name = "drain",
      description =
          "Shows a plan that moves every replica off some brokers. Nothing moves without --execute.")
  public static final class Drain implements CommandAction {
    @Parameters(
        paramLabel = "BROKER",
        arity = "1..*",
        split = ",",
        hideParamSyntax = true,
        description = "The ids of one or more brokers")
    List<Integer> brokers = new ArrayList<>();

    @Mixin BalanceOptions shared = new BalanceOptions();

    @Option(
        names = "--allow-fewer-racks",
        arity = "0",
        description = "Drain even if partitions end with more replicas in one rack")
    boolean allowFewerRacks;

    @Option(
        names = "--check",
        arity = "0",
        description = "Only say whether the nodes can be switched off, and exit with 1 if not")
    boolean check;

    @Option(
        names = "--if-exists",
        arity = "0",
        description = "With --check, also pass an id of which the cluster shows no trace")
    boolean ifExists;

    @Override
    public int run(Invocation call) throws IOException, InterruptedException {
      if (brokers.isEmpty() || Collections.min(brokers) < 0) {
        throw new ConfigException("BROKER must be a broker's id");
      }
      return BalanceTool.run(shared, this, call);
    }
  }

  @Mixin ClusterOptions cluster = new ClusterOptions();

  @Option(
      names = "--execute",
      arity = "0",
      description = "Run the plan, or resume a run that was interrupted")
  boolean execute;

  @Option(
      names = "--cancel",
      arity = "0",
      description =
          "Undo the moves in progress and remove their throttle. A drained broker may get replicas again")
  boolean cancel;

  @Option(
      names = "--throttle",
      paramLabel = "MIB_PER_S",
      description =
          "What each broker may send, receive and copy between its disks, in MiB/s (default: 50)")
  double throttleMib = 50;

  @Option(
      names = "--max-disk-use",
      paramLabel = "PERCENT",
      description = "Fill no disk beyond this (default: 85)")
  int maxDiskPercent = PlanLimits.DEFAULT_DISK_PERCENT;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description = "How long a broker may be down before the moves are cancelled (default: 300)")
  int waitSeconds = BalanceRun.DEFAULT_PATIENCE_SECONDS;

  @Option(names = "--moves", arity = "0", description = "Also list each partition's move")
  boolean listsMoves;

  @Override
  public int run(Invocation call) throws IOException, InterruptedException {
    return BalanceTool.run(this, null, call);
  }

  void validate(boolean check) {
    if (Stream.of(execute, cancel, check).filter(set -> set).count() > 1) {
      throw new ConfigException("Give only one of --execute, --cancel and --check");
    } else if (!(throttleMib >= 0.001 && throttleMib <= 100_000)) {
      throw new ConfigException(
          "--throttle must be from 0.001 to 100000. It is in MiB/s, not in bytes");
    } else if (maxDiskPercent < 1 || maxDiskPercent > 99) {
      throw new ConfigException("--max-disk-use must be from 1 to 99");
    } else if (waitSeconds < 1) {
      throw new ConfigException("--wait must be at least 1");
    }
  }

  long bytesPerSecond() {
    return Math.round(throttleMib * (1 << 20));
  }
}
