package io.castellan.compat.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks client histories against ZooKeeper's consistency guarantees. Writes must be linearizable:
 * a write that starts after another was acknowledged is ordered after it. Reads must be
 * sequentially consistent: a session never observes a state older than one that it has already read
 * or written.
 */
final class ZkLinearizabilityChecker {
  private final List<List<RecordedZkOperation>> histories;
  private final List<RecordedZkOperation> writes = new ArrayList<>();
  private final Map<Long, RecordedZkOperation> byZxid = new HashMap<>();
  private final Map<String, RecordedZkOperation> byValue = new HashMap<>();

  /**
   * Creates a checker.
   *
   * @param histories each client's operations, in order
   */
  ZkLinearizabilityChecker(List<List<RecordedZkOperation>> histories) {
    this.histories = histories;
    for (List<RecordedZkOperation> history : histories) {
      for (RecordedZkOperation operation : history) {
        if (operation.isWrite()) {
          writes.add(operation);
          byValue.put(operation.value(), operation);
        }
      }
    }
  }

  void check() {
    checkWritesLinearizable();
    histories.forEach(this::checkSessionOrder);
  }

  private void checkWritesLinearizable() {
    List<RecordedZkOperation> acknowledged =
        writes.stream().filter(RecordedZkOperation::isAcknowledged).toList();
    for (RecordedZkOperation write : acknowledged) {
      RecordedZkOperation duplicate = byZxid.put(write.zxid(), write);
      if (duplicate != null) {
        throw new AssertionError("Two writes have the same zxid: " + write + " and " + duplicate);
      }
    }
    List<RecordedZkOperation> byStart = sorted(acknowledged, RecordedZkOperation::startNanos);
    List<RecordedZkOperation> byEnd = sorted(acknowledged, RecordedZkOperation::endNanos);
    RecordedZkOperation latest = null;
    int ended = 0;
    for (RecordedZkOperation write : byStart) {
      while (byEnd.get(ended).endNanos() < write.startNanos()) {
        RecordedZkOperation before = byEnd.get(ended++);
        latest = latest == null || before.zxid() > latest.zxid() ? before : latest;
      }
      if (latest != null && latest.zxid() > write.zxid()) {
        throw new AssertionError(
            write + " has a lower zxid than a write that completed before it started: " + latest);
      }
    }
  }

  private static List<RecordedZkOperation> sorted(
      List<RecordedZkOperation> operations,
      java.util.function.ToLongFunction<RecordedZkOperation> by) {
    return operations.stream().sorted(Comparator.comparingLong(by)).toList();
  }

  private void checkSessionOrder(List<RecordedZkOperation> history) {
    Map<String, RecordedZkOperation> lastSeen = new HashMap<>();
    long seenZxid = 0;
    for (RecordedZkOperation operation : history) {
      if (!operation.isAcknowledged()) {
        continue;
      }
      if (operation.seenZxid() < seenZxid) {
        throw new AssertionError(
            operation
                + " was served at zxid 0x"
                + Long.toHexString(operation.seenZxid())
                + ", but the session had already seen zxid 0x"
                + Long.toHexString(seenZxid));
      }
      seenZxid = operation.seenZxid();
      if (operation.kind() == RecordedZkOperation.Kind.GET) {
        checkReadMatchesWrite(operation);
      }
      RecordedZkOperation before = lastSeen.put(operation.path(), operation);
      if (before != null && operation.zxid() < before.zxid()) {
        throw new AssertionError(
            operation + " has a lower zxid than the earlier " + before + " in the same session");
      }
    }
  }

  private void checkReadMatchesWrite(RecordedZkOperation read) {
    RecordedZkOperation write = byValue.get(read.value());
    if (write == null) {
      if (!read.value().equals("new")) {
        throw new AssertionError(read + " returned a value that was never written");
      }
    } else if (!write.path().equals(read.path())
        || (write.isAcknowledged() && write.zxid() != read.zxid())) {
      throw new AssertionError(read + " does not match the path or zxid of the write " + write);
    }
  }

  /**
   * Checks that a znode's final value comes from the last acknowledged write, or from a later
   * unacknowledged one.
   */
  void checkFinal(String path, long mzxid, String value) {
    for (RecordedZkOperation write : writes) {
      if (write.isAcknowledged() && write.path().equals(path) && write.zxid() > mzxid) {
        throw new AssertionError(
            "Acknowledged write was lost: "
                + write
                + "; the final value is "
                + value
                + " 0x"
                + Long.toHexString(mzxid));
      }
    }
    checkReadMatchesWrite(
        new RecordedZkOperation(RecordedZkOperation.Kind.GET, path, value, 0, 0, mzxid, mzxid));
  }

  /**
   * Checks that every znode whose creation was acknowledged exists.
   *
   * @param children the text of a getChildren response
   */
  void checkCreated(String children) {
    Set<String> existing = new HashSet<>(List.of(children.split("[\\[\\], ]+")));
    List<RecordedZkOperation> lost =
        writes.stream()
            .filter(
                write -> write.kind() == RecordedZkOperation.Kind.CREATE && write.isAcknowledged())
            .filter(write -> !existing.contains(write.value()))
            .toList();
    if (!lost.isEmpty()) {
      throw new AssertionError(
          lost.size() + " acknowledged creates were lost, such as " + lost.get(0));
    }
  }
}
