package io.castellan.server.command;

import static java.util.Objects.requireNonNullElse;

import io.castellan.server.cli.ClusterOptions;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.DurationOption;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ClientProperties;
import io.castellan.server.config.ConfigException;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.TimeLimit;
import io.castellan.server.ops.health.AffectedResource;
import io.castellan.server.ops.health.ClusterProblem;
import io.castellan.server.ops.health.ClusterProblemKind;
import io.castellan.server.ops.health.HealthCheck;
import io.castellan.server.ops.health.HealthReport;
import io.castellan.server.ops.health.HealthStatus;
import io.castellan.server.ops.health.HealthTarget;
import io.castellan.server.ops.health.SkippedHealthCheck;
import io.castellan.server.ops.health.StopCheck;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code castellan health}. */
@Command(
    name = "health",
    description = "Reports a cluster's problems with their remedies, or whether a node can stop.",
    footer = {
      "Exit codes: 0 healthy, 1 unreachable or not fully checked, 2 invalid arguments, 3 warning, 4 critical.",
      "With --can-stop: 0 yes, 1 not now or not known, 2 invalid arguments, 3 no redundancy, so waiting does not help."
    })
public final class HealthCommand implements CommandAction {
  private static final long PAUSE_MS = 1_000;
  private static final Pattern NODE = Pattern.compile("(?:(broker|zookeeper):)?(\\d{1,10})");

  @Mixin ClusterOptions cluster = new ClusterOptions();

  @Option(
      names = "--zookeeper",
      paramLabel = "HOST:PORT,…[/PATH]",
      description =
          "The ensemble (default: zookeeper.connect of the profile, or else of the brokers)")
  @Nullable String zooKeeper;

  @Option(
      names = "--amqp",
      paramLabel = "URL,…",
      description = "The management APIs of AMQP's nodes (default: amqp.url of the profile)")
  @Nullable String amqp;

  @Option(
      names = "--can-stop",
      paramLabel = "NODE",
      description = "Ask whether writes go on without this node: ID, broker:ID or zookeeper:ID")
  @Nullable String node;

  @Option(
      names = "--wait",
      arity = "0..1",
      fallbackValue = "5m",
      paramLabel = "DURATION",
      description =
          "Repeat until the cluster is healthy or the node can stop, for up to this long (default: 5m)")
  @Nullable String wait;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description = "The time for one check (default: 30s)")
  String timeout = "30s";

  @Option(
      names = "--expect-brokers",
      paramLabel = "N",
      description =
          "Warn if the cluster knows of fewer brokers (default: default.replication.factor)")
  @Nullable Integer brokers;

  @Option(
      names = "--ignore",
      split = ",",
      paramLabel = "KIND",
      description = "Kinds of problems that do not count, such as log_dir_filling")
  Set<ClusterProblemKind> ignored = new HashSet<>();

  @Option(
      names = "--skip",
      split = ",",
      paramLabel = "PART",
      description = "Leave out zookeeper or amqp")
  Set<HealthTarget.Part> skipped = new HashSet<>();

  @Mixin OutputOptions output = new OutputOptions();

  @Override
  public int run(Invocation call) throws IOException, InterruptedException {
    if (brokers != null && brokers < 1) {
      throw new ConfigException("--expect-brokers must be at least 1");
    } else if (zooKeeper != null && zooKeeper.isBlank()) {
      throw new ConfigException("--zookeeper is empty. Is a shell variable not set?");
    } else if (node != null) {
      return canStop(call, node);
    }
    HealthTarget target = target(call);
    HealthReport report =
        repeat(
            call.terminal(),
            () -> HealthCheck.run(target, brokers, ignored),
            HealthReport::unknown,
            HealthCommand::obstacle);
    output.print(call.terminal(), report, () -> print(call.terminal(), report));
    return switch (report.status()) {
      case HEALTHY -> 0;
      case UNKNOWN -> 1;
      case WARNING -> 3;
      case CRITICAL -> 4;
    };
  }

  private int canStop(Invocation call, String name) throws IOException, InterruptedException {
    Matcher parts = NODE.matcher(name);
    if (!parts.matches() || Long.parseLong(parts.group(2)) > Integer.MAX_VALUE) {
      throw new ConfigException(
          "--can-stop takes a node's id, broker:ID or zookeeper:ID, not "
              + name
              + (name.contains("@")
                  ? ". Ask an AMQP node with rabbitmq-queues check_if_node_is_quorum_critical"
                  : ""));
    } else if (brokers != null || !ignored.isEmpty()) {
      throw new ConfigException("--expect-brokers and --ignore do not apply to --can-stop");
    }
    var scope =
        StopCheck.Scope.valueOf(
            requireNonNullElse(parts.group(1), "node").toUpperCase(Locale.ROOT));
    var check = new StopCheck(target(call), scope, Integer.parseInt(parts.group(2)));
    StopVerdict verdict =
        repeat(
            call.terminal(),
            check::run,
            StopVerdict::unknown,
            found -> found.answer() == StopVerdict.Answer.NOT_NOW ? found.reason() : "");
    output.print(call.terminal(), verdict, () -> call.terminal().print(verdict.text()));
    if (!verdict.caveat().isEmpty()) {
      call.terminal().notice(verdict.caveat());
    }
    return switch (verdict.answer()) {
      case YES -> 0;
      case NOT_NOW -> 1;
      case NO_REDUNDANCY -> 3;
    };
  }

  /**
   * A user who names only ZooKeeper or AMQP means neither the default brokers nor the current
   * profile. A file with Kafka's login does mean the brokers.
   */
  private HealthTarget target(Invocation call) throws IOException {
    boolean namesOthers = zooKeeper != null || amqp != null;
    ClusterTarget kafka = namesOthers && !cluster.isGiven() ? null : cluster.resolve(call);
    Map<String, String> client = new HashMap<>(kafka == null ? Map.of() : kafka.properties());
    if (zooKeeper != null) {
      client.put(HealthTarget.ZOOKEEPER, zooKeeper);
    }
    if (amqp != null) {
      client.put(HealthTarget.AMQP, amqp);
    }
    ClusterClient connection =
        kafka == null
                || (kafka.source() == ClusterTarget.Source.DEFAULT
                    && !client.containsKey(ClientProperties.PROTOCOL)
                    && (namesOthers || client.containsKey(HealthTarget.AMQP)))
            ? null
            : call.connect(kafka, HealthTarget.CLIENT);
    return new HealthTarget(call.transport(), connection, client, skipped);
  }

  /**
   * Returns the first result without an obstacle, or the last one of the wait.
   *
   * @param obstacle returns what to wait for, or an empty string
   */
  private <T> T repeat(
      Terminal terminal,
      Callable<T> check,
      Function<String, T> unknown,
      Function<T, String> obstacle)
      throws IOException, InterruptedException {
    long timeoutMs = DurationOption.millis("--timeout", timeout);
    long deadlineMs = Clock.SYSTEM.monotonicMs() + DurationOption.millis("--wait", wait);
    for (String shown = ""; ; ) {
      T result;
      try {
        result = TimeLimit.call(timeoutMs, check);
      } catch (TimeoutException e) {
        result =
            unknown.apply(
                "The cluster did not answer within "
                    + NumberAndTimeFormatter.duration(timeoutMs)
                    + " (--timeout).");
      }
      String reason = obstacle.apply(result);
      long leftMs = deadlineMs - Clock.SYSTEM.monotonicMs();
      if (reason.isEmpty() || leftMs <= 0) {
        return result;
      } else if (!reason.equals(shown)) {
        terminal.notice("waiting: " + reason);
        shown = reason;
      }
      TimeUnit.MILLISECONDS.sleep(Math.min(PAUSE_MS, leftMs));
    }
  }

  private static String obstacle(HealthReport report) {
    if (report.status() == HealthStatus.HEALTHY) {
      return "";
    }
    return report.problems().isEmpty() && !report.notChecked().isEmpty()
        ? describe(report.notChecked().get(0))
        : report.headline();
  }

  private static String describe(SkippedHealthCheck gap) {
    return gap.what() + ". " + gap.reason();
  }

  private static void print(Terminal terminal, HealthReport report) {
    terminal.print(report.status() + ": " + report.headline());
    for (ClusterProblem problem : report.problems()) {
      terminal.print("");
      terminal.print(
          "%s (%s, %s)"
              .formatted(
                  problem.summary(),
                  problem.severity().name().toLowerCase(Locale.ROOT),
                  problem.kind().configName()));
      terminal.print("  " + problem.impact());
      if (problem.subject().isEmpty() && !problem.affected().isEmpty()) {
        terminal.print(
            "  Affected: "
                + NumberAndTimeFormatter.list(
                    problem.affected().stream().map(AffectedResource::label).toList())
                + (problem.moreAffected() > 0 ? " and " + problem.moreAffected() + " more" : ""));
      }
      terminal.print("  What to do: " + problem.remedy());
      if (problem.command() != null) {
        terminal.print("    " + problem.command());
      }
    }
    if (!report.problems().isEmpty() && report.notChecked().size() + report.notes().size() > 0) {
      terminal.print("");
    }
    report.notChecked().forEach(gap -> terminal.print("Not checked: " + describe(gap)));
    report.notes().forEach(note -> terminal.print("Note: " + note));
  }
}
