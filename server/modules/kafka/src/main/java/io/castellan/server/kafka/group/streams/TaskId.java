package io.castellan.server.kafka.group.streams;

/**
 * Identifies a streams task: one partition of all input topics of a subtopology.
 *
 * @param subtopology the subtopology id
 */
public record TaskId(String subtopology, int partition) implements Comparable<TaskId> {
  @Override
  public int compareTo(TaskId other) {
    int bySubtopology = subtopology.compareTo(other.subtopology);
    return bySubtopology != 0 ? bySubtopology : Integer.compare(partition, other.partition);
  }
}
