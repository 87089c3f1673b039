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
final class Verdict {
  private final List<List<Event>> histories;
  private final List<Event> writes = new ArrayList<>();
  private final Map<Long, Event> byZxid = new HashMap<>();
  private final Map<String, Event> byValue = new HashMap<>();

  /**
   * Creates a checker.
   *
   * @param histories each client's operations, in order
   */
  Verdict(List<List<Event>> histories) {
    this.histories = histories;
    for (List<Event> history : histories) {
      for (Event event : history) {
        if (event.isWrite()) {
          writes.add(event);
          byValue.put(event.value(), event);
        }
      }
    }
  }

  void check() {
    writesAreLinearizable();
    histories.forEach(this::neverGoesBack);
  }

  private void writesAreLinearizable() {
    List<Event> known = writes.stream().filter(Event::isKnown).toList();
    for (Event write : known) {
      Event other = byZxid.put(write.zxid(), write);
      if (other != null) {
        throw new AssertionError("Two writes have the same zxid: " + write + " and " + other);
      }
    }
    List<Event> byStart = sorted(known, Event::startNanos);
    List<Event> byEnd = sorted(known, Event::endNanos);
    Event latest = null;
    int ended = 0;
    for (Event write : byStart) {
      while (byEnd.get(ended).endNanos() < write.startNanos()) {
        Event before = byEnd.get(ended++);
        latest = latest == null || before.zxid() > latest.zxid() ? before : latest;
      }
      if (latest != null && latest.zxid() > write.zxid()) {
        throw new AssertionError(
            write + " has a lower zxid than a write that completed before it started: " + latest);
      }
    }
  }

  private static List<Event> sorted(
      List<Event> events, java.util.function.ToLongFunction<Event> by) {
    return events.stream().sorted(Comparator.comparingLong(by)).toList();
  }

  private void neverGoesBack(List<Event> history) {
    Map<String, Event> lastSeen = new HashMap<>();
    long seenZxid = 0;
    for (Event event : history) {
      if (!event.isKnown()) {
        continue;
      }
      if (event.seenZxid() < seenZxid) {
        throw new AssertionError(
            event
                + " was served at zxid 0x"
                + Long.toHexString(event.seenZxid())
                + ", but the session had already seen zxid 0x"
                + Long.toHexString(seenZxid));
      }
      seenZxid = event.seenZxid();
      if (event.kind() == Event.Kind.GET) {
        readsWhatWasWritten(event);
      }
      Event before = lastSeen.put(event.path(), event);
      if (before != null && event.zxid() < before.zxid()) {
        throw new AssertionError(
            event + " has a lower zxid than the earlier " + before + " in the same session");
      }
    }
  }

  private void readsWhatWasWritten(Event read) {
    Event write = byValue.get(read.value());
    if (write == null) {
      if (!read.value().equals("new")) {
        throw new AssertionError(read + " returned a value that was never written");
      }
    } else if (!write.path().equals(read.path())
        || (write.isKnown() && write.zxid() != read.zxid())) {
      throw new AssertionError(read + " does not match the path or zxid of the write " + write);
    }
  }

  /**
   * Checks that a znode's final value comes from the last acknowledged write, or from a later
   * unacknowledged one.
   */
  void checkFinal(String path, long mzxid, String value) {
    for (Event write : writes) {
      if (write.isKnown() && write.path().equals(path) && write.zxid() > mzxid) {
        throw new AssertionError(
            "Acknowledged write was lost: "
                + write
                + "; the final value is "
                + value
                + " 0x"
                + Long.toHexString(mzxid));
      }
    }
    readsWhatWasWritten(new Event(Event.Kind.GET, path, value, 0, 0, mzxid, mzxid));
  }

  /**
   * Checks that every znode whose creation was acknowledged exists.
   *
   * @param children the text of a getChildren response
   */
  void checkCreated(String children) {
    Set<String> there = new HashSet<>(List.of(children.split("[\\[\\], ]+")));
    List<Event> lost =
        writes.stream()
            .filter(write -> write.kind() == Event.Kind.CREATE && write.isKnown())
            .filter(write -> !there.contains(write.value()))
            .toList();
    if (!lost.isEmpty()) {
      throw new AssertionError(
          lost.size() + " acknowledged creates were lost, such as " + lost.get(0));
    }
  }
}
