package io.castellan.server.copy.store;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static io.castellan.server.text.NumberAndTimeFormatter.time;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.state.ClusterState.StoredLogin;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * One backup. It is stored as JSON, so the components' names must not change. Readers skip those
 * that they do not know.
 *
 * @param timeMs when the backup had read the groups' offsets, between its starts and its ends
 * @param finished false only for a checkpoint of format 1
 * @param indexes the ids of those that list its records, in the order of their offsets
 * @param differences what makes it incomplete
 * @param accepted the differences that the operator accepted, such as gaps
 * @param retired the topics that were deleted or forgotten, so that no new backup of them is due
 * @param endedRuns the markers of the earlier runs that it makes needless
 * @param endMs when it had read all its records, or 0 before release 0.6
 * @param witnesses the origins of some topics that it does not have, by which the next backup
 *     recognizes the cluster
 * @param unchanged the topics that it carries, and that had no further record at its cut
 */
public record BackupManifest(
    int format,
    int number,
    long timeMs,
    boolean finished,
    String clusterId,
    Map<String, StoredTopic> topics,
    List<String> indexes,
    BackupExtras extras,
    List<Difference> differences,
    List<Difference> accepted,
    Set<String> retired,
    Set<String> endedRuns,
    @JsonInclude(Include.NON_DEFAULT) long endMs,
    @JsonInclude(Include.NON_EMPTY) List<String> witnesses,
    @JsonInclude(Include.NON_EMPTY) Set<String> unchanged) {
  public BackupManifest {
    witnesses = requireNonNullElse(witnesses, List.of());
    unchanged = requireNonNullElse(unchanged, Set.of());
  }

  public static final int FORMAT = 2;

  /** A range of an object, with the CRC-32C of the stored bytes. */
  public record Blob(String key, int position, int length, int crc) {}

  /**
   * How a generation began.
   *
   * @param bytes the source's size when it was last read from its start
   * @param exactFrom the offset by which every record that compaction had removed is superseded
   * @param verified whether it is known to have missed no tombstone
   */
  public record Base(long generation, long timeMs, long bytes, long exactFrom, boolean verified) {
    public static final long NEVER_EXACT = Long.MAX_VALUE;
  }

  /** A partition's offsets at the time of the backup; see {@link CopyTail}. */
  public record StoredLog(long start, long end, long fingerprint, Base base) {
    public static final StoredLog EMPTY =
        new StoredLog(0, 0, CopyTail.UNKNOWN, new Base(0, 0, 0, 0, true));

    public StoredLog between(long from, long to) {
      return new StoredLog(from, to, fingerprint, base);
    }
  }

  /**
   * A topic.
   *
   * @param since the number of its first backup. An earlier topic of that name is another one
   * @param timeMs that of the last backup that read it
   * @param carried whether this backup only took it over, because it was gone or not chosen
   * @param logs by partition, without those that have never been read
   * @param lacks if it is carried, the records that the last backup to read it failed to store
   * @param readIn the number with which that backup began, or 0 before release 0.6
   * @param replaces the number of the last backup with an earlier topic of that name, or 0
   * @param hasPositions whether any backup has taken it for a topic with positions
   */
  public record StoredTopic(
      TopicSpec spec,
      int since,
      long timeMs,
      boolean carried,
      Map<Integer, StoredLog> logs,
      List<Difference> lacks,
      @JsonInclude(Include.NON_DEFAULT) int readIn,
      @JsonInclude(Include.NON_DEFAULT) int replaces,
      @JsonInclude(Include.NON_DEFAULT) boolean hasPositions) {
    /** Returns it as a backup has it that reads it at a time. */
    public StoredTopic read(TopicSpec newSpec, int number, long atMs) {
      return new StoredTopic(
          newSpec, since, atMs, false, logs, List.of(), number, replaces, hasPositions);
    }

    public StoredTopic withPositions() {
      return new StoredTopic(spec, since, timeMs, carried, logs, lacks, readIn, replaces, true);
    }

    /** Returns it as a backup has it that does not read it, with logs that may be changed. */
    public StoredTopic carry(List<Difference> lacking) {
      return new StoredTopic(
          spec, since, timeMs, true, new TreeMap<>(logs), lacking, readIn, replaces, hasPositions);
    }

    public StoredLog log(int partition) {
      return logs.getOrDefault(partition, StoredLog.EMPTY);
    }
  }

  public static Map<PartitionId, StoredLog> logsOf(Map<String, StoredTopic> topics) {
    Map<PartitionId, StoredLog> logs = new HashMap<>();
    topics.forEach((name, topic) ->
        topic.logs.forEach((index, log) -> logs.put(new PartitionId(name, index), log)));
    return logs;
  }

  /** Returns its topics as a later backup takes them over, with logs that it may change. */
  public Map<String, StoredTopic> carriedTopics() {
    Map<String, List<Difference>> lacking =
        differences.stream()
            .filter(Difference::isAboutRecords)
            .collect(Collectors.groupingBy(Difference::subject));
    Map<String, StoredTopic> carried = new HashMap<>(topics);
    carried.replaceAll((name, topic) ->
        topic.carry(topic.carried ? topic.lacks : lacking.getOrDefault(name, List.of())));
    return carried;
  }

  public List<String> problems() {
    return differences.stream().map(Difference::text).toList();
  }

  /** Returns the topics that this backup read. */
  public Set<String> readTopics() {
    Set<String> names = new HashSet<>(topics.keySet());
    names.removeIf(name -> !finished || requireNonNull(topics.get(name)).carried);
    return names;
  }

  /** Returns the topics of which this was a good backup when it was taken. */
  public Set<String> goodTopics() {
    Set<String> lacking = accepted.stream().map(Difference::name).collect(Collectors.toSet());
    Set<String> names = readTopics();
    names.removeIf(
        name -> !differences.isEmpty() || lacking.contains(Kind.RECORDS.of(name, "").name()));
    return names;
  }

  public String summary() {
    long users = extras.users().stream().map(StoredLogin::user).distinct().count();
    int deleted = extras.deletedTopics().size();
    return "%s is %s: %s, %s, %s, %s, %s."
        .formatted(
            title(),
            problems().isEmpty() ? "complete" : "incomplete",
            count(topics.size() - (long) deleted, "topic")
                + (deleted == 0 ? "" : " and " + count(deleted, "deleted one")),
            count(extras.groups().size(), "group"),
            count(extras.acls().size(), "ACL")
                + (users == 0 ? "" : ", " + count(users, "SCRAM user")),
            extras.amqp() == null ? "no AMQP definitions (--amqp)" : extras.amqp().summary(),
            extras.znodes().isEmpty() ? "no znodes (--zookeeper)" : "ZooKeeper's tree");
  }

  public String title() {
    return (finished ? "Backup " : "Checkpoint ") + number + " of " + time(timeMs);
  }
}
