package io.castellan.server.copy.backup;

import static io.castellan.server.text.NumberAndTimeFormatter.duration;
import static io.castellan.server.text.NumberAndTimeFormatter.time;
import static java.util.Objects.requireNonNull;

import io.castellan.server.cli.Terminal;
import io.castellan.server.cli.TextTable;
import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code castellan backup status}. */
@Command(
    description =
        "Shows the age of each topic's last good backup: one that read the topic, was complete, and is not known to be damaged.",
    footer =
        "Exit codes: 0 every topic has one within --max-age, 1 otherwise, 2 invalid arguments.")
final class BackupStatusTool implements CopyContext.Action {
  /** A backup from further in the future would look fresh for too long. */
  private static final long MAX_SKEW_MS = TimeUnit.HOURS.toMillis(1);

  private static final String METRIC = "castellan_backup_last_good_timestamp_seconds";

  /** The nullable components are null if the topic has no good backup. */
  record TopicStatus(
      String topic,
      boolean ok,
      @Nullable Integer backup,
      @Nullable Long timeMs,
      @Nullable Long ageMs) {}

  /** The time and the age are those of the oldest topic. */
  record LocationStatus(
      boolean ok, @Nullable Long timeMs, @Nullable Long ageMs, List<TopicStatus> topics) {}

  @Mixin LocationOptions location;
  @Mixin TopicChoice topics = new TopicChoice();

  @Option(
      names = "--max-age",
      paramLabel = "AGE",
      description = "Fail if a topic's is older, such as 26h (default: no limit)")
  @Nullable String maxAge;

  @Option(names = "--json", description = "Print JSON")
  boolean json;

  @Option(
      names = "--prometheus",
      description = "Print metrics for a textfile collector or a Pushgateway")
  boolean prometheus;

  BackupStatusTool(LocationOptions location) {
    this.location = location;
  }

  @Override
  public boolean run(CopyContext context) throws IOException {
    if (json && prometheus) {
      throw new ConfigException("Choose either --json or --prometheus");
    }
    long maxAgeMs = maxAge == null ? Long.MAX_VALUE : LocationOptions.ageMs("--max-age", maxAge);
    LocationStatus status =
        read(location.open(context), topics, Clock.SYSTEM.wallClockMs(), maxAgeMs);
    Terminal terminal = context.call().terminal();
    if (json) {
      terminal.print(JsonMappers.DEFAULT.writeValueAsString(status));
    } else if (prometheus) {
      printMetrics(status, terminal);
    } else {
      printTable(status, terminal);
    }
    return status.ok;
  }

  static LocationStatus read(BackupStore store, TopicChoice choice, long nowMs, long maxAgeMs)
      throws IOException {
    Predicate<String> chosen = choice.filter(name -> false);
    LongPredicate isFresh = ageMs -> ageMs >= -MAX_SKEW_MS && ageMs <= maxAgeMs;
    GoodBackups good = new GoodBackups(store);
    Map<String, TopicStatus> found = new TreeMap<>();
    Long completeMs = null;
    for (String key : store.manifests()) {
      BackupManifest manifest = store.manifest(key, damage -> {});
      if (manifest != null) {
        long ageMs = nowMs - manifest.timeMs();
        good.next(manifest)
            .forEach(name ->
                found.put(
                    name,
                    new TopicStatus(
                        name, isFresh.test(ageMs), manifest.number(), manifest.timeMs(), ageMs)));
        if (completeMs == null && manifest.finished() && manifest.differences().isEmpty()) {
          completeMs = manifest.timeMs();
        }
      }
    }
    Stream.concat(good.due().stream(), choice.named().stream())
        .forEach(name -> found.putIfAbsent(name, new TopicStatus(name, false, null, null, null)));
    List<TopicStatus> rows =
        found.values().stream().filter(each -> chosen.test(each.topic)).toList();
    if (completeMs == null
        || rows.stream().anyMatch(each -> each.timeMs == null)
        || (rows.isEmpty() && !choice.isEverything())) {
      return new LocationStatus(false, null, null, rows);
    }
    // A backup of znodes or definitions alone has no topics.
    long oldestMs =
        rows.stream().mapToLong(each -> requireNonNull(each.timeMs)).min().orElse(completeMs);
    return new LocationStatus(
        isFresh.test(nowMs - oldestMs) && rows.stream().allMatch(TopicStatus::ok),
        oldestMs,
        nowMs - oldestMs,
        rows);
  }

  private static void printTable(LocationStatus status, Terminal terminal) {
    TextTable table = new TextTable("TOPIC", "BACKUP", "STARTED", "AGE", "STATE");
    for (TopicStatus each : status.topics) {
      if (each.ageMs == null) {
        table.add(each.topic, null, null, null, "no good backup");
      } else {
        table.add(
            each.topic,
            each.backup,
            time(each.timeMs),
            duration(Math.max(0, each.ageMs)),
            each.ok ? "ok" : each.ageMs < 0 ? "in the future: check the clocks" : "too old");
      }
    }
    if (!status.topics.isEmpty()) {
      table.print(terminal);
    }
    terminal.print(
        status.timeMs == null
            ? "A good backup is missing."
            : "Everything has a good backup of "
                + time(status.timeMs)
                + " or later"
                + (status.ok ? "." : ", but not of the required age."));
  }

  private static void printMetrics(LocationStatus status, Terminal terminal) {
    terminal.print(
        "# HELP castellan_backup_ok Whether every topic has a good backup within --max-age.");
    terminal.print("# TYPE castellan_backup_ok gauge");
    terminal.print("castellan_backup_ok " + (status.ok ? 1 : 0));
    terminal.print("# HELP " + METRIC + " When the topic's last good backup began, or 0.");
    terminal.print("# TYPE " + METRIC + " gauge");
    for (TopicStatus each : status.topics) {
      terminal.print(
          METRIC
              + "{topic=\""
              + each.topic.replaceAll("[^\\w.-]", "_")
              + "\"} "
              + (each.timeMs == null ? 0 : each.timeMs / 1000));
    }
  }
}
