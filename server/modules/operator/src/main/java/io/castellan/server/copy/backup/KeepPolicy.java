package io.castellan.server.copy.backup;

import static io.castellan.server.text.NumberAndTimeFormatter.duration;
import static io.castellan.server.text.NumberAndTimeFormatter.number;

import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.LegacyManifest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Which backups a prune keeps. Their numbers give the order, and their times only the age.
 *
 * @param last how many of each topic, or 0
 * @param withinMs up to which age, or 0
 */
record KeepPolicy(int last, long withinMs) {
  /** After a longer pause, the newest backup's clock may have jumped. */
  private static final long USUAL_PAUSE_MS = TimeUnit.DAYS.toMillis(8);

  /** A manifest, and why it is kept. */
  static final class Verdict {
    final String key;
    final String title;
    final boolean isReadable;
    final boolean isLegacy;
    private final long timeMs;
    @Nullable String reason;

    private Verdict(String key, @Nullable BackupManifest manifest) {
      this.key = key;
      isReadable = manifest != null;
      isLegacy =
          manifest != null && manifest.format() == LegacyManifest.FORMAT && manifest.finished();
      title = manifest == null ? "Backup " + number() + " (damaged)" : manifest.title();
      timeMs = manifest == null ? 0 : manifest.timeMs();
    }

    int number() {
      return BackupKeys.numberOf(key);
    }

    void keep(String why) {
      reason = reason == null ? why : reason;
    }
  }

  /** Takes and returns the manifests the newest first. */
  List<Verdict> judge(BackupStore store, List<String> manifests, long nowMs) throws IOException {
    List<Verdict> verdicts = new ArrayList<>();
    GoodBackups good = new GoodBackups(store);
    Map<String, Integer> attempts = new HashMap<>();
    Map<String, Integer> successes = new HashMap<>();
    for (String key : manifests) {
      BackupManifest manifest = store.manifest(key, damage -> {});
      Verdict verdict = new Verdict(key, manifest);
      verdicts.add(verdict);
      if (manifest == null) {
        continue;
      }
      Set<String> lastGood = good.next(manifest);
      Set<String> read = subjects(manifest, manifest.readTopics(), good.due());
      Set<String> sound =
          manifest.differences().isEmpty()
              ? subjects(manifest, manifest.goodTopics(), good.due())
              : Set.of();
      tally(read, attempts, last)
          .ifPresent(name -> verdict.keep("it is among the last " + last + " of " + name));
      lastGood.stream()
          .findFirst()
          .ifPresent(name -> verdict.keep("it is the last good one of topic " + name));
      tally(sound, successes, Math.max(1, last))
          .ifPresent(name -> verdict.keep("it is among the last complete ones of " + name));
    }
    if (withinMs > 0) {
      keepRecent(verdicts.stream().filter(each -> each.isReadable).toList(), nowMs);
    }
    return verdicts;
  }

  /** Each is counted on its own, so that backups of one part do not push out those of the rest. */
  private static Set<String> subjects(
      BackupManifest manifest, Set<String> topics, Set<String> due) {
    Set<String> subjects = new LinkedHashSet<>();
    if (manifest.finished()) {
      subjects.add("the location");
      topics.stream().filter(due::contains).sorted().forEach(name -> subjects.add("topic " + name));
      if (!topics.isEmpty()) {
        subjects.add("those with topics"); // All of them may have been deleted by accident.
      }
      if (manifest.extras().amqp() != null) {
        subjects.add("AMQP's definitions");
      }
      if (!manifest.extras().znodes().isEmpty()) {
        subjects.add("ZooKeeper's tree");
      }
    }
    return subjects;
  }

  /** Counts a backup, and returns a subject for which it is within the limit. */
  private static Optional<String> tally(
      Set<String> subjects, Map<String, Integer> counts, int limit) {
    subjects.forEach(name -> counts.merge(name, 1, Integer::sum));
    return subjects.stream().filter(name -> counts.getOrDefault(name, 0) <= limit).findFirst();
  }

  /** The age counts back from the newest backup, so nothing expires while backups do not run. */
  private void keepRecent(List<Verdict> verdicts, long nowMs) {
    long presentMs = verdicts.isEmpty() ? nowMs : Math.min(nowMs, verdicts.get(0).timeMs);
    if (verdicts.size() > 1 && presentMs - verdicts.get(1).timeMs > USUAL_PAUSE_MS) {
      presentMs = verdicts.get(1).timeMs;
    }
    int recent = 0;
    for (int i = 0; i < verdicts.size(); i++) {
      long timeMs = verdicts.get(i).timeMs;
      // A date in the future does not count once a later backup has expired.
      if (timeMs >= presentMs - withinMs && (timeMs <= nowMs || recent == i)) {
        recent = i + 1;
      }
    }
    verdicts.subList(0, recent).forEach(each -> each.keep("it is within " + duration(withinMs)));
  }
}
