package io.castellan.server.command;

import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.DurationOption;
import io.castellan.server.cli.Invocation;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.provision.Provisioner;
import io.castellan.server.ops.provision.Provisioner.Result;
import io.castellan.server.ops.provision.Provisioner.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code castellan provision}. */
@Command(
    name = "provision",
    description =
        "Creates the topics, SCRAM users and ACLs of a file, and applies changed configs, passwords and more partitions. It does not ask, and deletes none of them.",
    footer =
        "Exit codes: 0 success, 1 something was refused or failed, 2 invalid arguments or file, 3 --dry-run has found differences.")
public final class ProvisionCommand implements CommandAction {
  private static final RetryBackoff BACKOFF = new RetryBackoff(250, 2_000);
  private static final int EXIT_DIFFERENCES = 3;

  @Parameters(
      paramLabel = "FILE",
      description = "YAML or JSON with the lists topics, users and acls, or - for standard input")
  Path file = Path.of("");

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description = "Retry for this long while the cluster starts or restarts, such as 5m")
  @Nullable String wait;

  @Option(
      names = "--dry-run",
      description = "Only show what would change, and exit with 3 if anything would")
  boolean dryRun;

  @Mixin AdminOptions options = new AdminOptions();

  record Report(String cluster, List<Result> results, int pending, boolean dryRun) {}

  @Override
  public int run(Invocation call) throws IOException, InterruptedException {
    long deadlineMs = Clock.SYSTEM.monotonicMs() + DurationOption.millis("--wait", wait);
    Provisioner.Wanted wanted = new ProvisionFile(file, call.terminal()).read();
    AdminSession session = options.open(call);
    List<Result> results = new ArrayList<>();
    Consumer<Result> show = result -> show(session, result);
    var provisioner =
        new Provisioner(
            session.kafka(), wanted, show.andThen(results::add), call.terminal()::notice);
    Supplier<List<String>> pass = dryRun ? provisioner::preview : provisioner::apply;
    List<String> obstacles = pass.get();
    String shown = "";
    for (int failures = 1;
        !obstacles.isEmpty() && Clock.SYSTEM.monotonicMs() < deadlineMs;
        failures++) {
      call.terminal().out().flush();
      if (!shown.equals(obstacles.get(0))) {
        shown = obstacles.get(0);
        call.terminal().notice("waiting: " + shown);
      }
      TimeUnit.MILLISECONDS.sleep(BACKOFF.delayMs(failures));
      obstacles = pass.get();
    }
    obstacles.forEach(session::fail);
    var report = new Report(session.cluster(), results, provisioner.pending(), dryRun);
    session.print(report, () -> session.say(summary(report)));
    int exitCode = session.finish();
    boolean differs = results.stream().anyMatch(each -> each.status() != Status.UNCHANGED);
    return exitCode == 0 && dryRun && differs ? EXIT_DIFFERENCES : exitCode;
  }

  private void show(AdminSession session, Result result) {
    String text = (result.kind() + " " + result.name() + ". " + result.detail()).strip();
    switch (result.status()) {
      case CREATED -> session.say((dryRun ? "Would create " : "Created ") + text);
      case ALTERED -> session.say((dryRun ? "Would alter " : "Altered ") + text);
      case REFUSED -> session.fail("Refused " + text);
      case UNCHANGED -> {
        if (!result.detail().isEmpty()) {
          session.say("Found " + text);
        }
      }
    }
  }

  private static String summary(Report report) {
    return Stream.of(Status.values())
        .map(status ->
            report.results.stream().filter(each -> each.status() == status).count()
                + " "
                + label(status, report.dryRun))
        .collect(
            Collectors.joining(
                ", ",
                "",
                report.pending == 0
                    ? "."
                    : ", " + report.pending + (report.dryRun ? " not checked." : " not applied.")));
  }

  private static String label(Status status, boolean dryRun) {
    return switch (status) {
      case CREATED -> dryRun ? "to create" : "created";
      case ALTERED -> dryRun ? "to alter" : "altered";
      case UNCHANGED, REFUSED -> AdminSession.word(status);
    };
  }
}
