package io.castellan.server.zk.quorum;

import io.castellan.server.lane.Lane;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects a learner to its leader, trying each address in turn and retrying until a time limit.
 * Owned by the ensemble lane.
 */
final class LearnerToLeaderConnector {
  /**
   * A leader that is still unreachable after this many passes over its addresses is assumed to be
   * gone.
   */
  private static final int MAX_ROUNDS = 10;

  private static final int CONNECT_TIMEOUT_MS = 5000;

  private final int addressTimeoutMs;
  private final Lane lane;
  private final Dialer dialer;
  private final int retryDelayMs;
  private final long totalTimeoutMs;
  private long generation;
  private @Nullable InetSocketAddress connectedAddress;

  /** Makes a single connection attempt; see {@link QuorumPortTransport#connect}. */
  @FunctionalInterface
  interface Dialer {
    /**
     * Opens a connection to the leader and passes it to the callback. The callback receives null if
     * connecting fails.
     */
    void connect(
        InetSocketAddress leader, int timeoutMs, Consumer<@Nullable ZabConnection> connected);
  }

  private record Attempt(
      long generation,
      List<InetSocketAddress> addresses,
      int count,
      long deadlineMs,
      Consumer<ZabConnection> connected,
      Runnable failed) {
    InetSocketAddress address() {
      return addresses.get(count % addresses.size());
    }

    Attempt next() {
      return new Attempt(generation, addresses, count + 1, deadlineMs, connected, failed);
    }

    /**
     * Returns whether this connection attempt uses the first of the leader's addresses, and so
     * starts a new round through all of them.
     */
    boolean beginsRound() {
      return count % addresses.size() == 0;
    }
  }

  /**
   * Creates the connector.
   *
   * @param retryDelayMs the delay after all addresses have failed ({@code
   *     leaderConnectDelayDuringRetryMs})
   * @param addressTimeoutMs the connect timeout for each of several addresses
   * @param totalTimeoutMs the total time limit ({@code connectToLearnerMasterLimit})
   */
  LearnerToLeaderConnector(
      Lane lane, Dialer dialer, int retryDelayMs, int addressTimeoutMs, long totalTimeoutMs) {
    this.addressTimeoutMs = addressTimeoutMs;
    this.lane = lane;
    this.dialer = dialer;
    this.retryDelayMs = retryDelayMs;
    this.totalTimeoutMs = totalTimeoutMs;
  }

  /** Starts connecting to the leader, and abandons any earlier connection attempt. */
  void connect(
      List<InetSocketAddress> addresses, Consumer<ZabConnection> connected, Runnable failed) {
    long deadlineMs = lane.clock().monotonicMs() + totalTimeoutMs;
    connect(new Attempt(++generation, addresses, 0, deadlineMs, connected, failed));
  }

  /**
   * Returns the leader address to which the last successful connection was made, or null if there
   * was none.
   */
  @Nullable InetSocketAddress connectedAddress() {
    return connectedAddress;
  }

  /** Cancels the current attempt to connect to the leader. */
  void cancel() {
    generation++;
  }

  private void connect(Attempt attempt) {
    if (attempt.generation != generation) {
      return; // This connection attempt was cancelled or replaced by a newer one.
    }
    long remainingMs = attempt.deadlineMs - lane.clock().monotonicMs();
    if (remainingMs <= 0 || attempt.count >= MAX_ROUNDS * attempt.addresses.size()) {
      attempt.failed.run();
      return;
    }
    int timeoutMs = attempt.addresses.size() > 1 ? addressTimeoutMs : CONNECT_TIMEOUT_MS;
    dialer.connect(
        attempt.address(),
        (int) Math.min(timeoutMs, remainingMs),
        connection -> lane.execute(() -> onConnectCompleted(attempt, connection)));
  }

  private void onConnectCompleted(Attempt attempt, @Nullable ZabConnection connection) {
    if (connection == null) {
      Attempt next = attempt.next();
      lane.schedule(next.beginsRound() ? retryDelayMs : 0, () -> connect(next));
    } else if (attempt.generation != generation) {
      connection.close();
    } else {
      connectedAddress = attempt.address();
      attempt.connected.accept(connection);
    }
  }
}
