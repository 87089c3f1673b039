package io.castellan.compat.kafka;

import io.castellan.compat.client.ConsumerGroupHistoryRecorder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Reads the journal files in which consumers record their assignments, reads and commits; see
 * {@link ConsumerGroupHistoryRecorder}.
 */
final class RecordedConsumerHistoryReader {
  private final Path directory;

  RecordedConsumerHistoryReader(Path directory) {
    this.directory = directory;
  }

  /**
   * Returns the partitions assigned to each group member. Members without partitions are omitted.
   */
  Map<String, Set<Integer>> assignments() {
    Map<String, Set<Integer>> assignments = new TreeMap<>();
    forEach(
        "holds",
        (member, partitions) -> {
          assignments.remove(member);
          if (!partitions.isEmpty()) {
            Set<Integer> numbers = new HashSet<>();
            for (String number : partitions.split(",", -1)) {
              numbers.add(Integer.parseInt(number));
            }
            assignments.put(member, numbers);
          }
        });
    return assignments;
  }

  /**
   * Returns whether exactly {@code members} members have an assignment, and each partition has
   * exactly one owner.
   */
  boolean isFullyAssigned(int members, int partitions) {
    Map<String, Set<Integer>> assignments = assignments();
    Set<Integer> all = new HashSet<>();
    assignments.values().forEach(all::addAll);
    int sum = assignments.values().stream().mapToInt(Set::size).sum();
    return assignments.size() == members && sum == partitions && all.size() == partitions;
  }

  /** Returns the number of distinct records that have been read. */
  int readCount() {
    Set<String> read = new HashSet<>();
    forEach("read", (partition, offset) -> read.add(partition + " " + offset));
    return read.size();
  }

  /** Returns whether the committed offsets of all partitions add up to {@code count}. */
  boolean isCommitted(int count) {
    return committed().values().stream().mapToLong(offset -> offset).sum() == count;
  }

  /**
   * Returns, for each partition, the highest offset whose commit the group coordinator
   * acknowledged.
   */
  Map<Integer, Long> committed() {
    Map<Integer, Long> committed = new HashMap<>();
    forEach(
        "committed",
        (partition, offset) ->
            committed.merge(Integer.parseInt(partition), Long.parseLong(offset), Math::max));
    return committed;
  }

  /**
   * Returns the total number of times that the test consumers started reading a newly assigned
   * partition.
   */
  int startCount() {
    List<String> starts = new ArrayList<>();
    forEach("starts", (partition, offset) -> starts.add(partition));
    return starts.size();
  }

  /**
   * Returns each partition and offset at which a test consumer started reading after an assignment,
   * as recorded in the consumers' journal files.
   *
   * @param skipped the number of lines to ignore at the beginning of each journal file
   */
  List<long[]> starts(Map<Path, Integer> skipped) {
    List<long[]> starts = new ArrayList<>();
    journals()
        .forEach(journal ->
            lines(journal).stream()
                .skip(skipped.getOrDefault(journal, 0))
                .map(line -> line.split(" ", -1))
                .filter(fields -> fields[0].equals("starts"))
                .map(fields -> new long[] {Long.parseLong(fields[1]), Long.parseLong(fields[2])})
                .forEach(starts::add));
    return starts;
  }

  /**
   * Returns the current number of lines in each of the journal files in which the test consumers
   * record their progress.
   */
  Map<Path, Integer> lengths() {
    Map<Path, Integer> lengths = new HashMap<>();
    journals().forEach(journal -> lengths.put(journal, lines(journal).size()));
    return lengths;
  }

  /** Signals the named consumer process to leave the group and exit. */
  void stop(String name) {
    try {
      Files.createFile(directory.resolve(name + ".stop"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void forEach(String eventType, BiConsumer<String, String> handler) {
    for (Path journal : journals()) {
      for (String line : lines(journal)) {
        String[] fields = line.split(" ", -1);
        if (fields[0].equals(eventType)) {
          handler.accept(fields[1], fields[2]);
        }
      }
    }
  }

  private List<Path> journals() {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toString().endsWith(".journal")).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the complete lines of a test consumer's journal file. An incomplete last line is left
   * out, because the consumer may still be writing it.
   */
  private static List<String> lines(Path journal) {
    try {
      String text = Files.readString(journal);
      return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
