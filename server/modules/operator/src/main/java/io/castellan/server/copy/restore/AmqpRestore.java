package io.castellan.server.copy.restore;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.backup.AmqpExport;
import io.castellan.server.copy.backup.AmqpExport.FedQueue;
import io.castellan.server.copy.backup.DefinitionsApi;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.store.BackupExtras;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.kafkaclient.PartitionId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Restores AMQP's definitions in three steps. Streams come first, because one manages only a topic
 * that it has created. A fed queue comes when its topic is whole. Users come last, because they may
 * change this command's own password.
 */
final class AmqpRestore {
  final List<String> streamTopics;

  private final DefinitionsApi api;
  private final CopyReport report;
  private final AmqpExport definitions;
  private final RetainedPages retained;
  private final boolean isWhole;

  /** Changes nothing. */
  AmqpRestore(DefinitionsApi api, BackupStore store, RestorePlan plan, CopyReport report)
      throws IOException {
    this.api = api;
    this.report = report;
    BackupExtras.AmqpPart part = requireNonNull(plan.point.state().extras().amqp());
    streamTopics = part.streamTopics();
    retained = new RetainedPages(part, api, store, report);
    isWhole = plan.isWhole;
    definitions = AmqpExport.parse(store.read(part.definitions()));
    Map<PartitionId, Long> ends = plan.ends(plan.topics);
    for (FedQueue queue : definitions.feeds()) {
      // In any other topic of that name, the offsets could skip records.
      boolean applies =
          queue.json().has(AmqpExport.OFFSETS)
              && queue.topic().equals(plan.names.get(queue.topic()))
              && plan.point.earlier(queue.topic()) != null;
      List<Long> stored = applies ? queue.offsets() : List.of();
      queue.setOffsets(
          IntStream.range(0, stored.size())
              .mapToObj(index ->
                  Math.min(
                      stored.get(index),
                      ends.getOrDefault(new PartitionId(queue.topic(), index), 0L)))
              .toList());
      if (!applies) {
        report.line(
            queue
                + " gets no position. If it is new, it reads topic "
                + queue.topic()
                + " from the start.");
      }
    }
  }

  /** Returns the target's queues that would get all records of topics that are yet to be filled. */
  List<Difference> check(Predicate<String> isEmpty) throws IOException {
    Set<String> present =
        api.export().feeds().stream().map(FedQueue::toString).collect(Collectors.toSet());
    return definitions.feeds().stream()
        .filter(queue ->
            present.contains(queue.toString())
                && isEmpty.test(queue.topic())
                && !reaches(List.of(), queue))
        .map(queue ->
            queue.difference(
                "exists, and would get the finished records of topic "
                    + queue.topic()
                    + " again. Delete the queue first."))
        .toList();
  }

  void print() {
    definitions
        .feeds()
        .forEach(queue -> report.line(queue + ": " + queue.topic() + " at " + queue.offsets()));
    retained.preview(isWhole);
  }

  void createStreams() throws IOException {
    api.load(definitions.streams());
  }

  /** Creates all but the queues of closed topics, and returns what the server then lacks. */
  List<Difference> finish(Set<String> closedTopics) throws IOException {
    for (FedQueue queue : definitions.feeds()) {
      if (closedTopics.contains(queue.topic())) {
        definitions.remove(queue);
        report.line(queue + " waits for its topic.");
      }
    }
    api.load(definitions.topology());
    List<Difference> found = new ArrayList<>();
    definitions
        .missingIn(api.export())
        .forEach(name -> found.add(Kind.AMQP.of("The target lacks " + name + ".")));
    for (FedQueue queue : definitions.feeds()) {
      if (!reaches(requireNonNullElse(api.position(queue), List.of()), queue)) {
        found.add(
            queue.difference(
                "is behind its position in the backup, and repeats finished records. Delete it, and repeat the restore."));
      }
    }
    found.addAll(retained.restore(isWhole));
    api.load(definitions);
    report.line(
        "Restored AMQP's definitions. A backup has no messages of classic and quorum queues, and no MQTT sessions.");
    return found;
  }

  private static boolean reaches(List<Long> position, FedQueue queue) {
    List<Long> wanted = queue.offsets();
    return IntStream.range(0, wanted.size())
        .allMatch(
            index -> wanted.get(index) <= (index < position.size() ? position.get(index) : 0));
  }
}
