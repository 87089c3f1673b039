package io.castellan.server.net;

import io.netty.channel.Channel;

/**
 * Decides when a listener may accept its next connection. Called on the listening channel's event
 * loop.
 */
@FunctionalInterface
public interface ConnectionAcceptThrottle {
  /**
   * A special return value of {@link #onAccepted}, which pauses accepting connections until {@link
   * ServerSocketListener#accept} is called.
   */
  long UNTIL_OPENED = Long.MAX_VALUE;

  /** A throttle that never pauses accepting connections. */
  ConnectionAcceptThrottle OPEN = connection -> 0;

  /**
   * The throttle for ZooKeeper's quorum and election ports. It never pauses accepting, and its
   * connections are admitted even when clients have used up their share of file descriptors.
   */
  ConnectionAcceptThrottle QUORUM =
      new ConnectionAcceptThrottle() {
        @Override
        public long onAccepted(Channel connection) {
          return 0;
        }

        @Override
        public FileDescriptorBudget.Priority priority() {
          return FileDescriptorBudget.Priority.QUORUM;
        }
      };

  /**
   * Called for an accepted connection before its pipeline is set up.
   *
   * @return how many milliseconds to pause accepting; new connections wait in the listen backlog
   *     meanwhile
   */
  long onAccepted(Channel connection);

  /** Returns the priority of the listener's connections when file descriptors run short. */
  default FileDescriptorBudget.Priority priority() {
    return FileDescriptorBudget.Priority.CLIENT;
  }
}
