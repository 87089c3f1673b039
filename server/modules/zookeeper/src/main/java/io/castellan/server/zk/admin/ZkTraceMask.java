package io.castellan.server.zk.admin;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The trace mask that {@code stmk} sets and {@code gtmk} returns. Thread-safe.
 *
 * <p>In Apache ZooKeeper its bits select which TRACE messages are logged. In Castellan only log
 * levels do that, so the mask is stored and reported but has no effect.
 */
final class ZkTraceMask {
  /**
   * Apache ZooKeeper's default trace mask, which selects client requests, quorum packets, sessions
   * and warnings.
   */
  private static final long DEFAULT = 0x132;

  private static final Logger log = LoggerFactory.getLogger(ZkTraceMask.class);

  private volatile long mask = DEFAULT;

  long get() {
    return mask;
  }

  long set(long newMask) {
    mask = newMask;
    log.info(
        "An admin command changed the ZooKeeper trace mask mask=0x{}", Long.toHexString(newMask));
    return newMask;
  }
}
