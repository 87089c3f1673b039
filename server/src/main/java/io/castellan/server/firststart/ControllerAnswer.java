package io.castellan.server.firststart;

/**
 * What a new node has learned from one controller.
 *
 * @param detail a cluster id or a reason, depending on the kind; empty if there is none
 */
record ControllerAnswer(Kind kind, String detail) {
  enum Kind {
    /** The controller cannot be reached. */
    SILENT,
    /** It refuses this node. */
    REJECTED,
    /** It is a member of the embedded ensemble. */
    ENSEMBLE,
    /** It runs KRaft. Apache Kafka tells the cluster id only while it has a quorum. */
    RAFT,
    /** It is new as well, and tells the cluster id that it has voted for, if any. */
    NEW
  }

  /** Starts the handshake response of a new controller. Its vote follows. */
  static final String NEW_PREFIX = "NEW\n";

  @Override
  public String toString() {
    return switch (kind) {
      case SILENT, REJECTED -> detail;
      case ENSEMBLE -> "runs the embedded ensemble";
      case RAFT ->
          detail.isEmpty()
              ? "does not tell its cluster id, so set cluster.id"
              : "has the cluster id " + detail;
      case NEW -> "is new and also waits";
    };
  }
}
