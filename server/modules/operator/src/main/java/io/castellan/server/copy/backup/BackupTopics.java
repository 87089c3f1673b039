package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;

import io.castellan.server.config.ConfigException;
import io.castellan.server.copy.ClusterTopics;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.TopicPhrases;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Follows the source's topics as they come and go. A topic is known by its id, so one that was
 * deleted and created again is a new topic, and the earlier backups keep the old one.
 */
final class BackupTopics {
  /**
   * What has changed since the last look.
   *
   * @param added the partitions that the backup must read too
   * @param recreated their topics that replace one which it was reading
   */
  record Changes(List<PartitionId> added, Set<String> recreated) {}

  private final BackupWriter writer;
  private final BackupSource source;
  private final BackupRun.Request request;
  private final CopyReport report;
  private final Set<String> deleted = new TreeSet<>();

  /** By topic, why it could not be described. */
  private final Map<String, String> failures = new TreeMap<>();

  /** The cluster's topics at the last look. */
  private Map<String, TopicSpec> present = Map.of();

  BackupTopics(
      BackupWriter writer, BackupSource source, BackupRun.Request request, CopyReport report) {
    this.writer = writer;
    this.source = source;
    this.request = request;
    this.report = report;
  }

  /** Compares the chosen topics with the earlier backup's. */
  void begin(ClusterTopics found) throws IOException, InterruptedException {
    for (String name : request.forgotten()) {
      if (!writer.knows(name) && !found.topics().containsKey(name)) {
        throw new ConfigException(
            "--forget names "
                + name
                + ", but neither the last backup nor this one has such a topic");
      }
      writer.forget(name);
    }
    writer.dropExpired();
    Map<String, TopicSpec> absent = new TreeMap<>();
    writer.topics().forEach((name, topic) -> absent.put(name, topic.spec()));
    absent.keySet().removeAll(found.topics().keySet());
    deleted.addAll(retry(() -> source.deleted(absent)));
    List<String> gone = new ArrayList<>();
    List<String> unchosen = new ArrayList<>();
    for (String name : absent.keySet()) {
      if (!request.chosen().test(name)) {
        unchosen.add(name);
      } else if (!found.failures().containsKey(name) && writer.retire(name)) {
        gone.add(name); // One that ACLs hide is reported with the cluster's state.
      }
    }
    announce(gone, "%s gone, and can be restored as long as an earlier backup is kept.");
    announce(
        unchosen, "%s not chosen. The backup keeps the earlier copy, until --forget names it.");
    define(found);
  }

  private void announce(List<String> names, String sentence) {
    if (!names.isEmpty()) {
      report.notice(sentence.formatted(TopicPhrases.are(names)));
    }
  }

  private Changes define(ClusterTopics found) {
    var changes = new Changes(new ArrayList<>(), new TreeSet<>());
    List<String> recreated = new ArrayList<>();
    failures.putAll(found.failures());
    Map<String, TopicSpec> ready = new TreeMap<>(found.topics());
    // A part of a topic would displace the copy from which the restore resumes.
    List<String> restoring =
        ready.keySet().stream()
            .filter(name -> requireNonNull(ready.get(name)).awaitsRestore())
            .filter(name -> !writer.isReading(name))
            .toList();
    restoring.forEach(ready::remove);
    announce(restoring, "%s being restored, and will be backed up once that has finished.");
    ready.forEach((name, spec) -> {
      int known = writer.isReading(name) ? writer.spec(name).partitions() : 0;
      if (writer.define(name, spec, request.hasPositions().test(name))) {
        recreated.add(name);
        changes.recreated.add(name);
        known = 0;
      }
      IntStream.range(known, spec.partitions())
          .forEach(index -> changes.added.add(new PartitionId(name, index)));
      failures.remove(name);
      deleted.remove(name);
    });
    announce(
        recreated, "%s new, although the name is not. The earlier backups keep the old records.");
    return changes;
  }

  /** Lists the topics again. */
  Changes update() throws InterruptedException {
    present = retry(source::listTopics);
    Set<String> changed = new TreeSet<>();
    Set<String> missing = new TreeSet<>();
    writer
        .readTopics()
        .forEach((name, known) -> {
          TopicSpec spec = present.get(name);
          if (spec == null || !spec.hasOrigin(known.origin())) {
            missing.add(name);
          } else if (spec.partitions() > known.partitions()) {
            changed.add(name);
          }
        });
    checkDeleted(missing);
    // Until a backup reads the new topic of a name, a restore has only the earlier one to give.
    deleted.removeIf(name -> present.containsKey(name) && !writer.isRetired(name));
    present.keySet().stream()
        .filter(name -> request.chosen().test(name) && !writer.isReading(name))
        .forEach(changed::add);
    // A topic may also have been deleted between two requests.
    failures.keySet().removeIf(name -> !present.containsKey(name));
    return changed.isEmpty()
        ? new Changes(List.of(), Set.of())
        : define(retry(() -> source.describe(changed)));
  }

  /** Stops reading those of the topics that have been deleted, and returns them. */
  Set<String> checkDeleted(Set<String> names) {
    Map<String, TopicSpec> suspects = new HashMap<>();
    names.stream().filter(writer::isReading).forEach(name -> suspects.put(name, writer.spec(name)));
    try {
      Set<String> gone = source.deleted(suspects);
      gone.forEach(writer::abandon);
      deleted.addAll(gone);
      announce(List.copyOf(gone), "%s gone since the backup began.");
      return gone;
    } catch (ClusterException e) {
      return Set.of(); // Their partitions fail again, or wait.
    }
  }

  private <T> T retry(Supplier<T> call) throws InterruptedException {
    return CopyContext.retryUntil(request.patienceMs(), call, any -> true);
  }

  Set<String> deleted() {
    return deleted;
  }

  List<String> witnesses() {
    return ClusterIdentity.witnesses(present, request.chosen());
  }

  /** Returns the topics that were not read, but whose earlier copy is as good for this cut. */
  Set<String> unchanged() {
    Map<String, TopicSpec> idle = new TreeMap<>(present);
    idle.keySet().removeIf(name -> !writer.topics().containsKey(name) || writer.isReading(name));
    idle.entrySet()
        .removeIf(each -> !each.getValue().hasOrigin(writer.spec(each.getKey()).origin()));
    BackupManifest last = writer.parent();
    // Before release 0.6, a manifest told nothing about the topics that it did not read.
    if (last != null && last.endMs() > 0) {
      Set<String> read = last.readTopics();
      idle.keySet().removeIf(name -> !read.contains(name) && !last.unchanged().contains(name));
      // A new topic that is not read may hold the output of any group.
      if (present.keySet().stream()
          .anyMatch(name -> !writer.knows(name) && ClusterIdentity.isNew(name, last))) {
        return Set.of();
      }
    }
    if (idle.isEmpty()) {
      return Set.of();
    }
    try {
      source
          .offsets(
              TopicSpec.partitionsOf(idle),
              BackupSource.Bound.HIGH_WATERMARK,
              (id, failure) -> idle.remove(id.topic()))
          .forEach((id, end) -> {
            if (end != requireNonNull(writer.topics().get(id.topic())).log(id.partition()).end()) {
              idle.remove(id.topic());
            }
          });
      return new TreeSet<>(idle.keySet());
    } catch (ClusterException e) {
      return Set.of();
    }
  }

  List<Difference> differences() {
    return failures.entrySet().stream()
        .map(each -> Kind.TOPIC.of(each.getKey(), each.getValue()))
        .toList();
  }
}
