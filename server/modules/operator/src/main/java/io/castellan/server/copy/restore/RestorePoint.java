package io.castellan.server.copy.restore;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.castellan.server.copy.Acceptance;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.store.BackupKeys;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.copy.store.BackupManifest.StoredTopic;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.copy.store.NewestBackup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The backups that a restore uses. They are two for a time between backups, because only records
 * have timestamps: whatever else the later one has may be the accident itself.
 *
 * @param key that of {@code records}
 * @param records the backup with the records
 * @param state the backup with everything else
 * @param isLatest whether the operator has asked for no earlier state than the location has
 * @param lost the damaged manifests that might have been a better choice
 */
public record RestorePoint(
    String key,
    BackupManifest records,
    BackupManifest state,
    long untilMs,
    boolean isLatest,
    List<Difference> lost) {

  /** Takes {@code --backup}, and {@code --until} or the largest value. */
  public static RestorePoint choose(
      BackupStore store, @Nullable Integer number, long untilMs, Predicate<String> chosen)
      throws IOException {
    List<String> keys = store.manifests();
    List<Difference> lost = new ArrayList<>();
    String recordsKey = "";
    BackupManifest records = null;
    BackupManifest state = null;
    for (String key : keys) {
      int own = BackupKeys.numberOf(key);
      if (state != null || (number != null && records == null && own != number)) {
        continue;
      }
      BackupManifest backup =
          store.manifest(
              key, damage -> lost.add(Kind.BACKUP.of(Integer.toString(own), damage + ".")));
      if (backup == null || !backup.finished()) {
        continue;
      }
      if (records == null && number == null) {
        backup = NewestBackup.of(store, key, backup).manifest();
      }
      if (backup.timeMs() > untilMs) {
        lost.clear();
      } else if (!hasLaterTopic(backup, untilMs, chosen)) {
        state = backup;
      } else if (records != null) {
        continue;
      }
      if (records == null
          || (number == null
              && state == null
              && records.timeMs() > untilMs
              && replaces(backup, records, chosen))) {
        records = backup;
        recordsKey = key;
      }
    }
    if (records == null && !store.archived().isEmpty()) {
      throw new IOException(store.archiveAdvice() + " Nothing was restored");
    } else if (records == null) {
      throw new IOException(
          lost.isEmpty()
              ? store + " has no finished backup" + (number == null ? "" : " " + number)
              : lost.get(0).text());
    } else if (number == null && state != null) {
      requireSameTopics(state, records, chosen);
    }
    boolean isLatest =
        untilMs == Long.MAX_VALUE && (number == null || recordsKey.equals(keys.get(0)));
    return new RestorePoint(
        recordsKey, records, requireNonNullElse(state, records), untilMs, isLatest, lost);
  }

  /** A backup takes over topics from those that began after it and finished before it. */
  private static boolean hasLaterTopic(
      BackupManifest backup, long untilMs, Predicate<String> chosen) {
    return backup.topics().entrySet().stream()
        .anyMatch(each ->
            each.getValue().timeMs() > untilMs
                && chosen.test(each.getKey())
                && !backup.retired().contains(each.getKey()));
  }

  /** A backup of other topics does not have the records up to its own time. */
  private static boolean replaces(
      BackupManifest earlier, BackupManifest later, Predicate<String> chosen) {
    return later.readTopics().stream()
        .filter(chosen)
        .noneMatch(name -> {
          StoredTopic topic = earlier.topics().get(name);
          return topic != null
              && topic.carried()
              && topic.since() == requireNonNull(later.topics().get(name)).since();
        });
  }

  /** Between two backups, nothing tells when a topic was replaced. */
  private static void requireSameTopics(
      BackupManifest before, BackupManifest after, Predicate<String> chosen) throws IOException {
    for (String name : before.topics().keySet().stream().filter(chosen).toList()) {
      StoredTopic later = after.topics().get(name);
      if (!before.extras().deletedTopics().contains(name)
          && (later == null || later.since() > before.number())) {
        throw new IOException(
            "Topic %s was deleted or recreated around that time. Add --backup %d for the old one, --backup %d for the new one, or --exclude %1$s"
                .formatted(name, before.number(), after.number()));
      }
    }
  }

  boolean isBetweenBackups() {
    return state.number() != records.number();
  }

  /** Returns a topic as the state has it, or null if it was created later. */
  @Nullable TopicSpec earlier(String name) {
    StoredTopic topic = state.topics().get(name);
    return topic != null && topic.since() == requireNonNull(records.topics().get(name)).since()
        ? topic.spec()
        : null;
  }

  /** Returns whether a topic had been deleted by the backup or the time that was asked for. */
  boolean wasDeleted(String name) {
    return state.timeMs() <= untilMs
        && earlier(name) != null
        && state.extras().deletedTopics().contains(name);
  }

  void print(CopyReport report) {
    report.line(records.summary());
    Acceptance.lines(records.accepted())
        .forEach(each -> report.line("  Accepted when it was taken: " + each));
    if (isBetweenBackups()) {
      report.line(
          state.title() + " is the last before that time, and gives everything but the records.");
    } else if (state.timeMs() > untilMs) {
      report.line(
          "No backup is older than that time, so only the records are as they were then. Check the configs, ACLs and groups' offsets, which are later.");
    }
    if (untilMs < Long.MAX_VALUE && records.timeMs() <= untilMs) {
      report.line(
          "Backup "
              + records.number()
              + " was taken before that time, and lacks what was written in between.");
    }
  }
}
