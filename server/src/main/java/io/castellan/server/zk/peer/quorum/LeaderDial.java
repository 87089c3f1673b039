package io.castellan.server.zk.peer.quorum;

import io.castellan.server.lane.Lane;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects a learner to its leader, trying each address in turn and retrying until a time limit.
 * Owned by the ensemble lane.
 */
final class LeaderDial {
  /** A leader that is still unreachable after this many rounds is assumed to be gone. */
  private static final int MOST_ROUNDS = 10;

  private static final int ATTEMPT_LIMIT_MS = 5000;

  private final int addressLimitMs;
  private final Lane lane;
  private final Way way;
  private final int pauseMs;
  private final long limitMs;
  private long current;
  private @Nullable InetSocketAddress connectedAddress;

  /** Makes a single connection attempt; see {@link PeerPort#dial}. */
  @FunctionalInterface
  interface Way {
    /** Connects and passes the connection, or null on failure, to the callback. */
    void dial(
        InetSocketAddress leader, int timeoutMs, Consumer<@Nullable PeerConnection> connected);
  }

  private record Attempt(
      long number,
      List<InetSocketAddress> addresses,
      int count,
      long untilMs,
      Consumer<PeerConnection> connected,
      Runnable failed) {
    InetSocketAddress address() {
      return addresses.get(count % addresses.size());
    }

    Attempt next() {
      return new Attempt(number, addresses, count + 1, untilMs, connected, failed);
    }

    /** Returns whether every address has been tried equally often. */
    boolean beginsRound() {
      return count % addresses.size() == 0;
    }
  }

  /**
   * Creates the connector.
   *
   * @param pauseMs the delay after all addresses have failed ({@code
   *     leaderConnectDelayDuringRetryMs})
   * @param addressLimitMs the connect timeout for each of several addresses
   * @param limitMs the total time limit ({@code connectToLearnerMasterLimit})
   */
  LeaderDial(Lane lane, Way way, int pauseMs, int addressLimitMs, long limitMs) {
    this.addressLimitMs = addressLimitMs;
    this.lane = lane;
    this.way = way;
    this.pauseMs = pauseMs;
    this.limitMs = limitMs;
  }

  /** Starts connecting and abandons any earlier attempt. */
  void dial(
      List<InetSocketAddress> addresses, Consumer<PeerConnection> connected, Runnable failed) {
    long untilMs = lane.clock().monotonicMs() + limitMs;
    dial(new Attempt(++current, addresses, 0, untilMs, connected, failed));
  }

  /** Returns the address of the last successful attempt, or null if there was none. */
  @Nullable InetSocketAddress connectedAddress() {
    return connectedAddress;
  }

  /** Abandons the current attempt. */
  void cancel() {
    current++;
  }

  private void dial(Attempt attempt) {
    if (attempt.number != current) {
      return; // cancelled or superseded
    }
    long leftMs = attempt.untilMs - lane.clock().monotonicMs();
    if (leftMs <= 0 || attempt.count >= MOST_ROUNDS * attempt.addresses.size()) {
      attempt.failed.run();
      return;
    }
    int mostMs = attempt.addresses.size() > 1 ? addressLimitMs : ATTEMPT_LIMIT_MS;
    way.dial(
        attempt.address(),
        (int) Math.min(mostMs, leftMs),
        connection -> lane.execute(() -> onDialed(attempt, connection)));
  }

  private void onDialed(Attempt attempt, @Nullable PeerConnection connection) {
    if (connection == null) {
      Attempt next = attempt.next();
      lane.schedule(next.beginsRound() ? pauseMs : 0, () -> dial(next));
    } else if (attempt.number != current) {
      connection.close();
    } else {
      connectedAddress = attempt.address();
      attempt.connected.accept(connection);
    }
  }
}
