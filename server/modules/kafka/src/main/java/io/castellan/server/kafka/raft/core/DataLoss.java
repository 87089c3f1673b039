package io.castellan.server.kafka.raft.core;

/** What a controller may have lost while it was down. See {@link RejoinGuard}. */
public enum DataLoss {
  NONE,

  /** It has its log, but not its last epoch and vote. */
  VOTE,

  /** Records are missing, or the log is empty, which looks the same on a new node. */
  LOG,
  /** The log is empty, but the node's other files show that it has been part of a cluster. */
  DISK
}
