package io.castellan.server.copy.mirror;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static java.util.Objects.requireNonNull;

import io.castellan.server.copy.ClusterSink;
import io.castellan.server.copy.ClusterSource;
import io.castellan.server.copy.ClusterTopics;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.GroupOffsetCopier;
import io.castellan.server.copy.PartitionFailures;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.TopicMarks;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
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

  @Command(
      name = "status",
      description = "Says what the mirrored topics lack, and changes nothing.",
      footer = "Exit codes: 0 caught up, 1 not caught up or failed, 2 invalid arguments.")
  static final class Status implements CopyContext.Action {
    @Mixin MirrorClusters clusters = new MirrorClusters();
    @Mixin TopicChoice topics = new TopicChoice();

    @Override
    public boolean run(CopyContext context) throws IOException, InterruptedException {
      return new Promotion(clusters, topics, context).status();
    }
  }

  @Command(
      name = "promote",
      description =
          "Checks that the mirrored topics have caught up, copies the groups' offsets once more, and opens the topics to producers. Stop the source's clients first.",
      footer = CopyContext.EXIT_CODES)
  static final class Promote implements CopyContext.Action {
    @Mixin MirrorClusters clusters = new MirrorClusters();
    @Mixin TopicChoice topics = new TopicChoice();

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
      return new Promotion(clusters, topics, context)
          .promote(force, 1000L * Objects.requireNonNullElse(waitSeconds, force ? 0 : 15));
    }
  }

  private final CopyReport report;
  private final ClusterClient source;
  private final ClusterClient target;
  private final Predicate<String> chosen;
  private final ClusterSource sourceLogs;
  private final ClusterSink targetLogs;

  // What the last comparison has found.
  private final Map<String, TopicSpec> copies = new TreeMap<>();
  private final Map<String, TopicSpec> originals = new TreeMap<>();
  private final Map<PartitionId, Long> ends = new TreeMap<>();
  private final Map<String, List<GroupOffsetCopier.Commit>> groups = new TreeMap<>();

  private Promotion(MirrorClusters clusters, TopicChoice topics, CopyContext context)
      throws IOException {
    report = context.report();
    chosen = topics.filter(name -> false);
    source = clusters.source(context);
    target = clusters.target(context);
    sourceLogs = new ClusterSource(source, originals::get, Long.MAX_VALUE, context.resources());
    targetLogs = new ClusterSink(target, name -> "");
    MirrorClusters.idOf(target, "--to");
    findCopies();
    Set<String> others = topics.named();
    others.removeAll(copies.keySet());
    if (copies.isEmpty() || !others.isEmpty()) {
      throw new IOException(
          "The target has no mirrored topic"
              + (others.isEmpty() ? "" : " " + String.join(", ", others))
              + ". One that has been promoted is an ordinary topic.");
    }
  }

  private void findCopies() {
    ClusterTopics found = ClusterTopics.describe(target, chosen);
    found.failures().values().forEach(report::notice);
    copies.clear();
    copies.putAll(found.topics());
    copies.values().removeIf(topic -> topic.copyOf() == null);
  }

  private boolean status() {
    List<String> problems = compare();
    problems.forEach(report::line);
    report.line(
        (problems.isEmpty() ? "Caught up: " : "Not caught up: ")
            + count(copies.size(), "mirrored topic")
            + ", "
            + count(ends.size(), "partition")
            + ".");
    return problems.isEmpty();
  }

  private boolean promote(boolean force, long patienceMs) throws InterruptedException {
    List<String> problems = new ArrayList<>(CopyContext.retry(patienceMs, this::compare));
    if (problems.isEmpty()) {
      Map<PartitionId, Long> before = new HashMap<>(ends);
      Map<String, List<GroupOffsetCopier.Commit>> earlier = new HashMap<>(groups);
      TimeUnit.MILLISECONDS.sleep(QUIET_MS);
      problems.addAll(compare());
      ends.forEach(
          (id, end) -> {
            if (!end.equals(before.get(id))) {
              problems.add(id + " is still being written in the source.");
            }
          });
      groups.forEach(
          (group, commits) -> {
            if (!Set.copyOf(commits).equals(Set.copyOf(earlier.getOrDefault(group, List.of())))) {
              problems.add("Group " + group + " is still consuming in the source.");
            }
          });
    }

    if (force || problems.isEmpty()) {
      GroupOffsetCopier offsets = new GroupOffsetCopier(target, report);
      problems.addAll(
          CopyContext.retry(COMMIT_PATIENCE_MS, () -> offsets.write(groups, ends, true)));
    }
    problems.forEach(report::line);
    if (!force && !problems.isEmpty()) {
      report.line(
          "Nothing was promoted. Stop the source's clients and let the mirror catch up, or accept the loss with --force.");
      return false;
    }
    TopicMarks.release(target, copies.keySet());
    report.line("Promoted " + count(copies.size(), "topic") + ".");
    return true;
  }

  /** Returns what the copies lack. */
  private List<String> compare() {
    List<String> problems = new ArrayList<>();
    findCopies();

    PartitionFailures failures = (id, e) -> problems.add(id + ": " + e.getMessage());
    Map<PartitionId, CopyTail> tails = targetLogs.open(TopicSpec.partitionsOf(copies), failures);
    ends.clear();
    tails.forEach((id, tail) -> ends.put(id, tail.end()));
    groups.clear();
    try {
      findOriginals(problems);
      Map<PartitionId, Long> comparable = new HashMap<>(ends);
      comparable.keySet().removeIf(id -> !originals.containsKey(id.topic()));
      Set<PartitionId> diverged = new HashSet<>();
      new TreeMap<>(sourceLogs.open(comparable, failures))
          .forEach(
              (id, log) -> {
                CopyTail tail = requireNonNull(tails.get(id));
                String conflict = tail.conflict(log);
                if (conflict != null) {
                  diverged.add(id);
                  problems.add(id + ": " + conflict + ".");
                } else if (tail.end() < log.end()) {
                  problems.add(
                      "%s lacks offsets %d to %d.".formatted(id, tail.end(), log.end() - 1)
                          + (log.stable() < log.end()
                              ? " A transaction is open at offset " + log.stable() + "."
                              : ""));
                }
              });
      GroupOffsetCopier.read(source, Set.copyOf(originals.keySet())::contains, problems::add)
          .forEach(
              (group, commits) ->
                  groups.put(
                      group,
                      commits.stream().filter(commit -> !diverged.contains(commit.id())).toList()));
      problems.addAll(GroupCheck.run(source, target, groups, ends));
    } catch (ClusterException e) {
      problems.add("Cannot compare with the source. " + e.getMessage());
      ends.forEach(
          (id, end) ->
              problems.add(id + " lacks whatever the source has from offset " + end + " on."));
    }
    return problems;
  }

  private void findOriginals(List<String> problems) {
    ClusterTopics found = ClusterTopics.describe(source, chosen);
    Set<String> absent = new TreeSet<>(found.topics().keySet());
    absent.addAll(found.failures().keySet());
    target.allMetadata().topics().forEach(topic -> absent.remove(String.valueOf(topic.name())));
    absent.removeIf(TopicChoice::isInternal);
    if (!absent.isEmpty()) {
      report.notice(
          "The source has %s that the target does not, such as %s."
              .formatted(count(absent.size(), "topic"), absent.iterator().next()));
    }
    originals.clear();
    copies.forEach(
        (name, copy) -> {
          TopicSpec original = found.topics().get(name);
          if (original == null) {
            problems.add(
                found
                    .failures()
                    .getOrDefault(
                        name, "The source has no topic " + name + " that this user may describe."));
          } else if (!original.hasOrigin(String.valueOf(copy.copyOf()))) {
            problems.add(
                "Topic "
                    + name
                    + " is a copy of "
                    + copy.copyOf()
                    + ", but the source has "
                    + original.origin()
                    + ".");
          } else {
            originals.put(name, original);
            if (original.partitions() != copy.partitions()) {
              problems.add(
                  "Topic %s has %s in the source, and %d in the target."
                      .formatted(
                          name, count(original.partitions(), "partition"), copy.partitions()));
            }
          }
        });
  }
}
