package io.castellan.server.zkclient;

import io.castellan.zk.protocol.EventType;
import io.castellan.zk.protocol.message.SetWatches;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks the watches that are set on the server, so that they can be restored on the next
 * connection. Paths include the chroot. Owned by the session's event loop.
 */
final class ZkClientWatchRegistry {
  /** The three watch kinds that setWatches distinguishes. */
  enum Kind {
    /** A data watch, which getData sets. */
    DATA,
    /**
     * A watch set by an {@code exists} request. After a reconnect, it is restored as a data watch
     * if the node existed when the watch was set.
     */
    EXISTS,
    /** A child watch, which getChildren sets. */
    CHILD
  }

  /**
   * The maximum total path length of one setWatches request, so that it fits into the server's
   * frame limit. Apache's client splits at the same size (ZOOKEEPER-706).
   */
  private static final int MAX_CHARS_PER_REQUEST = 128 * 1024;

  private final Set<String> data = new HashSet<>();
  private final Set<String> missing = new HashSet<>();
  private final Set<String> child = new HashSet<>();

  void add(Kind kind, String path, boolean found) {
    switch (kind) {
      case DATA -> data.add(path);
      case EXISTS -> (found ? data : missing).add(path);
      case CHILD -> child.add(path);
    }
  }

  /** Removes the watches that an event has triggered. */
  void onEvent(EventType type, String path) {
    switch (type) {
      case NODE_CREATED, NODE_DATA_CHANGED -> {
        data.remove(path);
        missing.remove(path);
      }
      case NODE_CHILDREN_CHANGED -> child.remove(path);
      case NODE_DELETED -> {
        data.remove(path);
        missing.remove(path);
        child.remove(path);
      }
      case NONE, DATA_WATCH_REMOVED, CHILD_WATCH_REMOVED, PERSISTENT_WATCH_REMOVED -> {}
    }
  }

  void clear() {
    data.clear();
    missing.clear();
    child.clear();
  }

  /**
   * Returns the setWatches requests that restore all watches and trigger the events missed since a
   * zxid.
   */
  List<SetWatches.Request> requests(long lastZxid) {
    List<SetWatches.Request> requests = new ArrayList<>();
    Batch batch = new Batch(lastZxid, requests);
    for (String path : data) {
      batch.ensureCapacity(path).data.add(path);
    }
    for (String path : missing) {
      batch.ensureCapacity(path).missing.add(path);
    }
    for (String path : child) {
      batch.ensureCapacity(path).child.add(path);
    }
    batch.flush();
    return requests;
  }

  /**
   * Collects watched paths into setWatches requests, starting a new request whenever the size limit
   * is reached.
   */
  private static final class Batch {
    private final long lastZxid;
    private final List<SetWatches.Request> completed;
    private List<String> data = new ArrayList<>();
    private List<String> missing = new ArrayList<>();
    private List<String> child = new ArrayList<>();
    private int chars;

    Batch(long lastZxid, List<SetWatches.Request> completed) {
      this.lastZxid = lastZxid;
      this.completed = completed;
    }

    Batch ensureCapacity(String path) {
      if (chars + path.length() > MAX_CHARS_PER_REQUEST) {
        flush();
      }
      chars += path.length();
      return this;
    }

    void flush() {
      if (chars > 0) {
        completed.add(new SetWatches.Request(lastZxid, data, missing, child));
        data = new ArrayList<>();
        missing = new ArrayList<>();
        child = new ArrayList<>();
        chars = 0;
      }
    }
  }
}
