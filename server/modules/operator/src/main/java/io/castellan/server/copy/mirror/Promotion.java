package io.castellan.server.copy.mirror;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.copy.Acceptance;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.GroupOffsetCopier;
import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.copy.TargetOptions;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.TopicMarks;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.mirror.PositionTopics.Role;
import io.castellan.server.copy.state.GroupSnapshot;
import io.castellan.server.copy.state.StateWriter;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Compares mirrored topics with their source, and makes them ordinary topics. */
final class Promotion {
  /** Long enough for a new cluster to create its offsets topic. */
  private static final long COMMIT_PATIENCE_MS = 30_000;

  /** For how long the source must have stood still. */
  private static final long QUIET_MS = 1_000;

  /** How long the topics that are not promoted may take to reach the source's ends. */
  private static final long OTHERS_PATIENCE_MS = 2_000;

  private static final Map<Kind, String> ADVICE =
      Map.of(
          Kind.CONFIG,
          "If the mirror has --topic-config, give this command the same.",
          Kind.SCHEMAS,
          "The mirror copies schemas with --schemas.",
          Kind.ACLS,
          "The mirror copies ACLs with --acls.",
          Kind.QUOTAS,
          "promote --quotas adds the quotas that are not set.");

  /** What both commands compare. */
  static final class SurveyOptions {
    @Mixin MirrorClusters clusters = new MirrorClusters();
    @Mixin TopicChoice topics = new TopicChoice();
    @Mixin Acceptance acceptance = new Acceptance();

    @Option(
        names = "--topic-config",
        paramLabel = "KEY=VALUE",
        description =
            "Expect this value, which the mirror was given, instead of the source's. May be repeated")
    Map<String, String> overrides = new TreeMap<>();

    @Option(
        names = "--verbose",
        arity = "0",
        description = "List each partition, instead of a summary by topic")
    boolean isVerbose;
  }

  @Command(
      name = "status",
      description = "Says what the target lacks, and changes nothing.",
      footer = "Exit codes: 0 caught up, 1 not caught up or failed, 2 invalid arguments.")
  static final class Status implements CopyContext.Action {
    @Mixin SurveyOptions options = new SurveyOptions();

    @Override
    public boolean run(CopyContext context) throws IOException, InterruptedException {
      return new Promotion(options, context).status();
    }
  }

  @Command(
      name = "promote",
      description =
          "Checks that the mirrored topics have caught up, copies the groups' offsets once more, and opens the topics to producers. Stop the source's clients first.",
      footer = CopyContext.EXIT_CODES)
  static final class Promote implements CopyContext.Action {
    @Mixin SurveyOptions options = new SurveyOptions();

    @Option(
        names = "--quotas",
        arity = "0",
        description = "Also add the source's quotas to the target's")
    boolean quotas;

    @Option(
        names = "--force",
        arity = "0",
        description =
            "Promote even if records are missing or the source is down, and say what is missing")
    boolean force;

    @Option(
        names = "--wait",
        paramLabel = "SECONDS",
        description = "How long the mirror may take to catch up (default: 15, or 0 with --force)")
    @Nullable Integer waitSeconds;

    @Override
    public boolean run(CopyContext context) throws IOException, InterruptedException {
      options.acceptance.imply(difference -> force);
      return new Promotion(options, context)
          .promote(force, quotas, 1000L * Objects.requireNonNullElse(waitSeconds, force ? 0 : 15));
    }
  }

  private final SurveyOptions options;
  private final Acceptance acceptance;
  private final CopyReport report;
  private final ClusterClient source;
  private final ClusterClient target;
  private final ClusterClient fenced;
  private final SurveySummary summary;

  private Promotion(SurveyOptions options, CopyContext context) throws IOException {
    this.options = options;
    acceptance = options.acceptance;
    acceptance.validate();
    if (options.isVerbose) {
      acceptance.listAll();
    }
    TargetOptions.validate(options.overrides);
    report = context.report();
    source = options.clusters.source(context);
    target = options.clusters.target(context);
    fenced = options.clusters.fencedTarget(context);
    summary = new SurveySummary(options.isVerbose);
    MirrorClusters.idOf(target, "--to");
    if (look().copies.isEmpty()) {
      Set<String> named = options.topics.named();
      throw new IOException(
          "The target has no mirrored topic"
              + (named.isEmpty() ? "" : " " + String.join(", ", named))
              + ". One that has been promoted is an ordinary topic.");
    }
  }

  private MirrorSurvey look() {
    return new MirrorSurvey(
        source,
        target,
        options.clusters.schemas(source, target),
        options.topics,
        options.overrides);
  }

  private boolean status() {
    MirrorSurvey survey = look().run();
    survey.differences.addAll(survey.compareCopiedState());
    survey.differences.addAll(compareKeys(survey));
    boolean caughtUp = settle(survey);
    Set<String> held = writersOf(survey, missingOutput(survey, false));
    if (!held.isEmpty()) {
      report.line(
          "These groups wait for records of %s, which they may have written: %s."
              .formatted(summary.names(missingOutput(survey, false)), summary.names(held)));
    }
    printRisks(survey);
    report.line(
        "%s: %s, %s."
            .formatted(
                caughtUp ? "Caught up" : "Not caught up",
                count(survey.copies.size(), "mirrored topic"),
                count(survey.ends.size(), "partition")));
    return caughtUp;
  }

  private boolean promote(boolean force, boolean addsQuotas, long patienceMs)
      throws InterruptedException {
    MirrorSurvey survey = CopyContext.retryUntil(patienceMs, () -> look().run(), this::isReady);
    // Before the second look, which finds what is written meanwhile.
    List<Difference> keys = compareKeys(survey);
    if (force ? survey.differences.isEmpty() : isReady(survey)) {
      MirrorSurvey before = survey;
      TimeUnit.MILLISECONDS.sleep(QUIET_MS);
      survey = look().run();
      findActivity(before, survey);
    }
    survey.differences.addAll(keys);
    if (addsQuotas && !options.topics.isEverything()) {
      survey.readQuotas();
    }
    if (isReady(survey)) {
      holdGroups(survey);
      copyState(survey, addsQuotas);
    } else if (!addsQuotas) {
      survey.compareCopiedState().stream()
          .filter(each -> each.is(Kind.QUOTAS))
          .forEach(survey.differences::add);
    }
    if (!settle(survey)) {
      report.line(
          "Nothing was promoted. Stop the source's clients and let the mirror catch up, or accept the differences: by name, or all with --force.");
      return false;
    }
    printRisks(survey);
    printLaggingOthers(survey);
    TopicMarks.release(target, survey.copies.keySet());
    // The mirror is fenced from here on, but an older commit of its may have landed just before.
    catchUpGroups(survey);
    report.line("Promoted " + count(survey.copies.size(), "topic") + ".");
    return true;
  }

  /** Moves no group back, because the applications may have started. */
  private void catchUpGroups(MirrorSurvey survey) throws InterruptedException {
    var offsets = new GroupOffsetCopier(target, report);
    CopyContext.retry(
            0,
            () ->
                offsets.write(survey.groups.commits(), survey.ends, false).stream()
                    .map(ClusterException::getMessage)
                    .toList())
        .forEach(report::notice);
  }

  /** Returns the incomplete topics that {@code --accept} gives up, or the others. */
  private Set<String> missingOutput(MirrorSurvey survey, boolean isGivenUp) {
    Set<String> topics = new TreeSet<>(survey.incomplete);
    topics.removeIf(name ->
        isGivenUp
            != Stream.of(Kind.RECORDS, Kind.TOPIC)
                .anyMatch(kind -> acceptance.isNamed(kind.of(name, ""))));
    return topics;
  }

  /**
   * Returns the groups that may have written to these topics. One that reads just one topic has not
   * written to that.
   */
  private static Set<String> writersOf(MirrorSurvey survey, Set<String> topics) {
    Set<String> groups = new TreeSet<>();
    survey
        .groups
        .offsets()
        .forEach((group, commits) -> {
          Set<String> inputs = commits.stream().map(Commit::topic).collect(Collectors.toSet());
          if (!topics.isEmpty() && !(inputs.size() == 1 && inputs.equals(topics))) {
            groups.add(group);
          }
        });
    return groups;
  }

  /** Leaves the groups whose output may be missing where the mirror has brought them. */
  private void holdGroups(MirrorSurvey survey) throws InterruptedException {
    Set<String> topics = missingOutput(survey, false);
    Set<String> writers = writersOf(survey, topics);
    if (writers.isEmpty()) {
      return;
    }
    GroupSnapshot all = survey.groups;
    GroupSnapshot held =
        CopyContext.retryUntil(
            COMMIT_PATIENCE_MS,
            () ->
                HeldGroups.of(
                    all.map((group, commit) -> writers.contains(group) ? commit : null),
                    survey.copies.keySet(),
                    target),
            any -> true);
    survey.groups =
        all.map((group, commit) -> writers.contains(group) ? null : commit).plusOffsets(held);
    var before = all.offsets();
    var after = held.offsets();
    writers.removeIf(group -> Objects.equals(before.get(group), after.get(group)));
    if (!writers.isEmpty()) {
      report.line(
          "These groups stay behind the source and repeat work, because they may have written records that the target lacks in %s: %s."
              .formatted(summary.names(topics), summary.names(writers)));
    }
  }

  /** Names what can be ahead of its output, or cannot be read with the copy alone. */
  private void printRisks(MirrorSurvey survey) {
    printAhead(survey, missingOutput(survey, true));
    List<String> changelogs =
        survey.copies.keySet().stream()
            .filter(name -> Role.of(name, TopicChoice::suggestsPositions) == Role.CHANGELOG)
            .toList();
    if (changelogs.size() > 1
        && (!survey.hasSource || changelogs.stream().anyMatch(survey.incomplete::contains))) {
      report.line(
          "These changelogs are copied side by side, so one may be ahead of another: "
              + summary.names(changelogs)
              + ".");
    }
    options.clusters.schemas(source, target).printEncrypted(survey.hasSource, report);
  }

  /** Other applications keep writing, so only a topic that does not catch up is named. */
  private void printLaggingOthers(MirrorSurvey survey) throws InterruptedException {
    if (!survey.groups.offsets().isEmpty()) {
      printAhead(survey, survey.laggingOthers(OTHERS_PATIENCE_MS));
    }
  }

  private void printAhead(MirrorSurvey survey, Set<String> topics) {
    Set<String> writers = writersOf(survey, topics);
    if (!writers.isEmpty()) {
      report.line(
          "The target lacks records of %s. If these groups wrote them, they do not write them again: %s."
              .formatted(summary.names(topics), summary.names(writers)));
    }
  }

  /** Reads whole topics, and so only if nothing else is missing. */
  private List<Difference> compareKeys(MirrorSurvey survey) {
    return isReady(survey)
        ? new KeyCheck(source, target).run(survey.sources, acceptance, report)
        : List.of();
  }

  private void copyState(MirrorSurvey survey, boolean addsQuotas) throws InterruptedException {
    StateWriter writer = new StateWriter(fenced, report, COMMIT_PATIENCE_MS);
    if (survey.compareCopiedState().stream().anyMatch(each -> each.is(Kind.GROUP))) {
      // A mirror that is behind may have an older commit in flight. It sends no further one once it
      // sees these.
      writer.groups(survey.groups, survey.ends);
      TimeUnit.MILLISECONDS.sleep(QUIET_MS);
    }
    writer.groups(survey.groups, survey.ends);
    writer.quotas(addsQuotas ? survey.quotas : List.of());
    survey.differences.addAll(survey.compareCopiedState());
  }

  private boolean isReady(MirrorSurvey survey) {
    return acceptance.unaccepted(survey.differences).isEmpty();
  }

  private boolean settle(MirrorSurvey survey) {
    if (!survey.missingUsers.isEmpty()) {
      report.line(
          "The target lacks the source's SCRAM users "
              + String.join(", ", survey.missingUsers)
              + ".");
    }
    boolean accepted = acceptance.settle(summary.fold(survey.differences, survey::topicOf), report);
    List<Difference> open = acceptance.unaccepted(survey.differences);
    new TreeMap<>(ADVICE)
        .forEach((kind, advice) -> {
          if (open.stream().anyMatch(each -> each.is(kind))) {
            report.line(advice);
          }
        });
    return accepted;
  }

  private static void findActivity(MirrorSurvey before, MirrorSurvey now) {
    now.ends.forEach((id, end) -> {
      if (!end.equals(before.ends.get(id))) {
        now.differences.add(
            Kind.RECORDS.of(id.topic(), id + " is still being written in the source."));
      }
    });
    var earlier = before.groups.offsets();
    now.groups
        .offsets()
        .forEach((group, commits) -> {
          if (!Set.copyOf(commits).equals(Set.copyOf(earlier.getOrDefault(group, List.of())))) {
            now.differences.add(
                Kind.GROUP.of(group, "Group " + group + " is still consuming in the source."));
          }
        });
  }
}
