package io.castellan.server.net;

import io.netty.channel.Channel;

/**
 * Decides when the next connection may be accepted. Called on the listening channel's event loop.
 */
@FunctionalInterface
public interface AcceptGate {
  /** No connection is accepted until {@link Listener#accept} is called. */
  long UNTIL_OPENED = Long.MAX_VALUE;

  /** Accepts whatever comes. */
  AcceptGate OPEN = connection -> 0;

  /** Accepts whatever comes, even when clients have used up their file descriptors. */
  AcceptGate QUORUM =
      new AcceptGate() {
        @Override
        public long onAccepted(Channel connection) {
          return 0;
        }

        @Override
        public DescriptorBudget.Priority priority() {
          return DescriptorBudget.Priority.QUORUM;
        }
      };

  /**
   * A connection has been accepted; it has no pipeline yet.
   *
   * @return for how many milliseconds none is to be accepted now; those that come meanwhile wait in
   *     the system's queue
   */
  long onAccepted(Channel connection);

  /** The rank of the listener's connections when file descriptors run short. */
  default DescriptorBudget.Priority priority() {
    return DescriptorBudget.Priority.CLIENT;
  }
}
