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
        "Creates the topics, SCRAM users and ACLs of a file, and applies changed configs, passwords and more partitions. It does not ask, and deletes none of them.")
public final class ProvisionCommand implements CommandAction {
  private static final RetryBackoff BACKOFF = new RetryBackoff(250, 2_000);

  @Parameters(
      paramLabel = "FILE",
      description = "YAML or JSON with the lists topics, users and acls")
  Path file = Path.of("");

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description = "Retry for this long while the cluster starts or restarts, such as 5m")
  @Nullable String wait;

  @Mixin AdminOptions options = new AdminOptions();

  record Report(String cluster, List<Result> results, int pending) {}

  @Override
  public int run(Invocation call) throws IOException, InterruptedException {
    long deadlineMs = Clock.SYSTEM.monotonicMs() + DurationOption.millis("--wait", wait);
    Provisioner.Wanted wanted = new ProvisionFile(file).read();
    AdminSession session = options.open(call);
    List<Result> results = new ArrayList<>();
    Consumer<Result> show = result -> show(session, result);
    var provisioner =
        new Provisioner(
            session.kafka(), wanted, show.andThen(results::add), call.terminal()::notice);
    List<String> obstacles = provisioner.apply();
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
      obstacles = provisioner.apply();
    }
    obstacles.forEach(session::fail);
    var report = new Report(session.cluster(), results, provisioner.pending());
    session.print(report, () -> session.say(summary(report)));
    return session.finish();
  }

  private static void show(AdminSession session, Result result) {
    String text = (result.kind() + " " + result.name() + ". " + result.detail()).strip();
    switch (result.status()) {
      case CREATED -> session.say("Created " + text);
      case ALTERED -> session.say("Altered " + text);
      case REFUSED -> session.fail("Refused " + text);
      case UNCHANGED -> {}
    }
  }

  private static String summary(Report report) {
    return Stream.of(Status.values())
        .map(
            status ->
                report.results.stream().filter(each -> each.status() == status).count()
                    + " "
                    + AdminSession.word(status))
        .collect(
            Collectors.joining(
                ", ", "", report.pending == 0 ? "." : ", " + report.pending + " not applied."));
  }
}
