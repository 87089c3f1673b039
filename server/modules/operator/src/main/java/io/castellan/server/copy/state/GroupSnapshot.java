package io.castellan.server.copy.state;

import io.castellan.server.copy.GroupOffsetCopier.Commit;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The offsets and configs of groups, by their ids.
 *
 * @param commits those of classic, consumer and streams groups
 * @param shareStarts the start offsets of share groups
 */
public record GroupSnapshot(
    Map<String, List<Commit>> commits,
    Map<String, List<Commit>> shareStarts,
    Map<String, Map<String, String>> configs) {
  public static final GroupSnapshot NONE = new GroupSnapshot(Map.of(), Map.of(), Map.of());

  /** Changes one offset, or returns null to leave it out. */
  public interface OffsetMapper {
    @Nullable Commit map(String group, Commit commit);
  }

  /** Returns the offsets of every kind of group. */
  public Map<String, List<Commit>> offsets() {
    return merge(commits, shareStarts);
  }

  public GroupSnapshot map(OffsetMapper mapper) {
    return new GroupSnapshot(mapAll(commits, mapper), mapAll(shareStarts, mapper), configs);
  }

  public GroupSnapshot inTopics(Predicate<String> topics) {
    return map((group, commit) -> topics.test(commit.topic()) ? commit : null);
  }

  /** Keeps the offsets in these partitions, and moves those beyond the end back to it. */
  public GroupSnapshot within(Map<PartitionId, Long> ends) {
    return map((group, commit) -> {
      Long end = ends.get(commit.id());
      return end == null ? null : atMost(commit, end);
    });
  }

  /** Takes back the progress that groups have made since a copy, where they may make any. */
  public GroupSnapshot withoutProgress(
      GroupSnapshot copied, BiPredicate<String, Commit> mayProgress) {
    Map<String, Map<PartitionId, Long>> limits = new HashMap<>();
    copied.offsets().forEach((group, own) -> limits.put(group, byPartition(own)));
    return map((group, commit) ->
        mayProgress.test(group, commit)
            ? atMost(
                commit,
                limits.getOrDefault(group, Map.of()).getOrDefault(commit.id(), Long.MAX_VALUE))
            : commit);
  }

  public GroupSnapshot withConfigsOf(Predicate<String> groups) {
    Map<String, Map<String, String>> kept = new TreeMap<>(configs);
    kept.keySet().removeIf(groups.negate());
    return new GroupSnapshot(commits, shareStarts, kept);
  }

  /** Keeps the configs of the groups that have offsets. */
  public GroupSnapshot withReadersConfigs() {
    return withConfigsOf(offsets()::containsKey);
  }

  /** Adds the offsets of other topics. */
  public GroupSnapshot plusOffsets(GroupSnapshot other) {
    return new GroupSnapshot(
        merge(commits, other.commits), merge(shareStarts, other.shareStarts), configs);
  }

  public static Map<PartitionId, Long> byPartition(@Nullable List<Commit> commits) {
    return commits == null
        ? Map.of()
        : commits.stream().collect(Collectors.toMap(Commit::id, Commit::offset, Math::min));
  }

  private static Commit atMost(Commit commit, long offset) {
    return commit.offset() <= offset
        ? commit
        : new Commit(commit.topic(), commit.partition(), offset, "");
  }

  private static Map<String, List<Commit>> mapAll(
      Map<String, List<Commit>> groups, OffsetMapper mapper) {
    Map<String, List<Commit>> mapped = new TreeMap<>(groups);
    mapped.replaceAll((group, own) ->
        own.stream().flatMap(commit -> Stream.ofNullable(mapper.map(group, commit))).toList());
    mapped.values().removeIf(List::isEmpty);
    return mapped;
  }

  private static Map<String, List<Commit>> merge(
      Map<String, List<Commit>> some, Map<String, List<Commit>> others) {
    Map<String, List<Commit>> all = new TreeMap<>(some);
    others.forEach((group, own) ->
        all.merge(group, own, (a, b) -> Stream.concat(a.stream(), b.stream()).toList()));
    return all;
  }
}
