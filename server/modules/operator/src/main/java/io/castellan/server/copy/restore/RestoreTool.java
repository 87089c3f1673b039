package io.castellan.server.copy.restore;

import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.Acceptance;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyRate;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.TargetOptions;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.backup.ServerOptions;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.store.BackupExtras;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.StoreOptions;
import java.io.IOException;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code castellan restore}. */
@Command(
    name = "restore",
    description =
        "Restores a backup into a running Castellan cluster, with the same offsets. It overwrites no topic. Repeat the command to resume.",
    footer = CopyContext.EXIT_CODES)
public final class RestoreTool implements CopyContext.Action {
  private static final List<Kind> TOPIC_KINDS =
      List.of(Kind.TOPIC, Kind.RECORDS, Kind.GAP, Kind.CUT, Kind.CONFIG, Kind.RETENTION);

  @Option(
      names = "--from",
      required = true,
      paramLabel = StoreOptions.LOCATION,
      description = "Where the backups are")
  String from = "";

  @Mixin StoreOptions store = new StoreOptions();
  @Mixin ServerOptions servers = new ServerOptions();

  @Option(
      names = "--backup",
      paramLabel = "NUMBER",
      description =
          "One that castellan backup list shows (default: the newest, or the first after --until)")
  @Nullable Integer number;

  @Mixin TopicChoice topics = new TopicChoice();

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "The topic's new name. For several topics, * stands for the old one")
  String as = "*";

  @Option(
      names = "--until",
      paramLabel = "TIME",
      description = "Restore the cluster as it was at a time such as 2026-03-01T14:30:00Z")
  @Nullable String until;

  @Option(
      names = "--cut",
      paramLabel = "first|best",
      description =
          "With --until and timestamps that are out of order: end a partition before its first later record, or where the fewest are on the wrong side")
  @Nullable String cut;

  @Option(
      names = "--dry-run",
      arity = "0",
      description = "Show what would come back of each topic and group, and change nothing")
  boolean isDryRun;

  @Option(
      names = "--verbose",
      arity = "0",
      description = "With --dry-run, show each partition's range and each group's offsets")
  boolean isVerbose;

  @Mixin Acceptance acceptance = new Acceptance();
  @Mixin CopyRate rate = new CopyRate();
  @Mixin TargetOptions target = new TargetOptions();

  @Override
  public boolean run(CopyContext context) throws IOException, InterruptedException {
    servers.resolve(context.call());
    CopyReport report = context.report();
    acceptance.validate();
    TargetOptions.validate(target.overrides);
    rate.bytesPerSecond(); // These two refuse a wrong value.
    servers.patienceMs();
    long untilMs = untilMs();
    TimeCut.Rule rule = rule();
    if (isVerbose && !isDryRun) {
      throw new ConfigException("--verbose needs --dry-run");
    }
    BackupStore backups = store.open(from, context);
    RestorePoint point =
        RestorePoint.choose(backups, number, untilMs, topics.filter(name -> false));
    point.print(report);
    topics.warnings(point.records().topics().keySet()).forEach(report::notice);
    RestorePlan plan =
        new RestorePlan(backups, point, topics, as, target.overrides, rule, acceptance::accepts);
    // First, because thousands of lines would bury the warnings.
    if (isVerbose) {
      acceptance.listAll();
      new RestoreListing(plan, report).printAll();
    } else if (isDryRun) {
      new RestoreListing(plan, report).printSummary();
    }
    plan.warnings.forEach(report::line);
    if (!acceptsShortfalls(plan, report)) {
      report.line(
          "To restore it all the same, add --backup %d. castellan backup list shows the others."
              .formatted(point.records().number()));
      return false;
    }
    checkServers(plan, report);
    // What is archived is not lost, so neither an earlier backup nor a gap is the way out.
    List<Difference> missing = new ArrayList<>(plan.losses());
    missing.addAll(point.lost());
    if (!backups.archived().isEmpty() && !acceptance.unaccepted(missing).isEmpty()) {
      Acceptance.lines(acceptance.unaccepted(missing)).forEach(report::line);
      throw new IOException(backups.archiveAdvice() + " Nothing was restored");
    }
    return new RestoreRun(this, backups, plan, context).run();
  }

  /** Lists what the backups were known to lack when they were taken, if it matters here. */
  private boolean acceptsShortfalls(RestorePlan plan, CopyReport report) {
    Predicate<String> chosen = topics.filter(name -> false);
    List<Difference> lacking = new ArrayList<>(plan.point.records().differences());
    lacking.removeAll(plan.point.records().extras().unread());
    plan.point.state().differences().stream()
        .filter(plan.point.state().extras().unread()::contains)
        .forEach(lacking::add);
    lacking.removeIf(
        each -> TOPIC_KINDS.stream().anyMatch(each::is) && !chosen.test(each.subject()));
    acceptance.imply(each -> number != null && lacking.contains(each));
    return acceptance.settle(lacking, report);
  }

  private void checkServers(RestorePlan plan, CopyReport report) throws IOException {
    BackupExtras extras = plan.point.state().extras();
    if ((servers.amqp() != null && extras.amqp() == null)
        || (servers.zooKeeper != null && extras.znodes().isEmpty())) {
      throw new IOException(
          "The backup lacks what --amqp or --zookeeper asks for. Choose another with --backup");
    }
    if (plan.isWhole && servers.zooKeeper == null && !extras.znodes().isEmpty()) {
      report.line("ZooKeeper's tree needs --zookeeper.");
    }
    if (plan.isWhole && servers.amqp == null && extras.amqp() != null) {
      report.line(extras.amqp().summary() + " need --amqp.");
    }
  }

  private TimeCut.@Nullable Rule rule() {
    if (cut == null) {
      return null;
    } else if (until == null || !List.of("first", "best").contains(cut)) {
      throw new ConfigException("--cut takes first or best, and needs --until");
    }
    return TimeCut.Rule.valueOf(cut.toUpperCase(Locale.ROOT));
  }

  private long untilMs() {
    try {
      return until == null
          ? Long.MAX_VALUE
          : OffsetDateTime.parse(until.replace(" UTC", "Z").replace(' ', 'T'))
              .toInstant()
              .toEpochMilli();
    } catch (DateTimeParseException | ArithmeticException e) {
      throw new ConfigException(
          "--until must be a time with its zone, such as 2026-03-01T14:30:00Z or 2026-03-01T15:30+01:00");
    }
  }
}
