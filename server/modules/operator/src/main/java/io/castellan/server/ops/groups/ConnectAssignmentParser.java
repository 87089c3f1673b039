package io.castellan.server.ops.groups;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.schema.WireReader;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Parses the assignments that the workers of a Connect group exchange through their coordinator.
 * Clients write these bytes and no broker validates them, so a malformed assignment counts as
 * empty.
 */
final class ConnectAssignmentParser {
  /** The task id that stands for the connector itself. */
  private static final int CONNECTOR_INSTANCE = -1;

  // Limit the number of Kafka Connect tasks and the length of their names. Each task name repeats
  // the connector name, so a small assignment could otherwise expand enough to fill the heap.
  private static final int MAX_TASKS = 1_000;
  private static final int MAX_NAME_CHARS = 200;

  private ConnectAssignmentParser() {}

  /**
   * Returns a Connect worker's connectors and tasks. With incremental rebalancing (KIP-415), the
   * assignment holds only the changes to what the worker reported in its metadata when it joined.
   */
  static List<String> connectTasks(Bytes metadata, Bytes assignment) {
    Set<String> tasks = new TreeSet<>();
    try {
      WireReader in = new WireReader(metadata.asByteBuf());
      if (in.readShort() >= 1) {
        in.readString(); // Skip the Connect worker's URL.
        in.readLong(); // Skip the worker's offset in the Connect config topic.
        Bytes previous = in.readBytes();
        if (previous != null) {
          applyConnectAssignment(previous, tasks);
        }
      }
      applyConnectAssignment(assignment, tasks);
      return List.copyOf(tasks);
    } catch (DecodeException malformed) {
      return List.of();
    }
  }

  private static void applyConnectAssignment(Bytes assignment, Set<String> tasks) {
    WireReader in = new WireReader(assignment.asByteBuf());
    short version = in.readShort();
    in.readShort(); // Skip the error code field of the Connect assignment.
    in.readString(); // Skip the member id of the Connect group leader.
    in.readString(); // Skip the URL of the Connect group leader.
    in.readLong(); // Skip the offset in the Connect config topic.
    Set<String> assigned = readConnectTasks(in);
    if (version >= 1) {
      tasks.removeAll(readConnectTasks(in));
    }
    tasks.addAll(assigned);
  }

  private static Set<String> readConnectTasks(WireReader in) {
    Set<String> tasks = new HashSet<>();
    for (int connectors = in.readArrayLength(Short.BYTES); connectors > 0; connectors--) {
      String connector = abbreviate(String.valueOf(in.readString()));
      for (int count = in.readArrayLength(Integer.BYTES); count > 0; count--) {
        int task = in.readInt();
        if (tasks.size() < MAX_TASKS) {
          tasks.add(task == CONNECTOR_INSTANCE ? connector : connector + " task " + task);
        }
      }
    }
    return tasks;
  }

  private static String abbreviate(String name) {
    return name.length() > MAX_NAME_CHARS ? name.substring(0, MAX_NAME_CHARS) + "…" : name;
  }
}
