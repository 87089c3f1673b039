package io.castellan.server.zk.zab;

import java.util.Locale;

/** The phase of the Zab protocol that a server is in, named as in Apache ZooKeeper. */
public enum ZabPhase {
  /** No leader has been elected yet. */
  ELECTION,
  /** A quorum is agreeing on the new epoch. */
  DISCOVERY,
  /** A quorum is syncing to the leader's history. */
  SYNCHRONIZATION,
  /** The leader is established and commits writes. */
  BROADCAST;

  /** Returns this Zab phase's name in lower case, as shown in monitoring output. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
