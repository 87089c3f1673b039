package io.castellan.server.zk.peer.quorum;

import io.castellan.server.lane.Lane;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects to a leader, at one address after the other, in several attempts if need be. Owned by
 * the ensemble lane.
 */
final class LeaderDial {
  /** A leader that does not answer by then is not one any more. */
  private static final int MOST_ROUNDS = 10;

  private static final int ATTEMPT_LIMIT_MS = 5000;

  private final int addressLimitMs;
  private final Lane lane;
  private final Way way;
  private final int pauseMs;
  private final long limitMs;
  private long current;
  private @Nullable InetSocketAddress connectedAddress;

  /** Makes one connection, see {@link PeerPort#dial}. */
  @FunctionalInterface
  interface Way {
    /** Tells of the connection, or of null when there is none. */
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

    /** Whether all addresses were tried as often. */
    boolean beginsRound() {
      return count % addresses.size() == 0;
    }
  }

  /**
   * @param pauseMs after all addresses were tried ({@code leaderConnectDelayDuringRetryMs})
   * @param addressLimitMs for one address, if there are several
   * @param limitMs for all of it ({@code connectToLearnerMasterLimit})
   */
  LeaderDial(Lane lane, Way way, int pauseMs, int addressLimitMs, long limitMs) {
    this.addressLimitMs = addressLimitMs;
    this.lane = lane;
    this.way = way;
    this.pauseMs = pauseMs;
    this.limitMs = limitMs;
  }

  /** Begins, and forgets what it was about before. */
  void dial(
      List<InetSocketAddress> addresses, Consumer<PeerConnection> connected, Runnable failed) {
    long untilMs = lane.clock().monotonicMs() + limitMs;
    dial(new Attempt(++current, addresses, 0, untilMs, connected, failed));
  }

  /** The address of the last successful attempt; null before the first. */
  @Nullable InetSocketAddress connectedAddress() {
    return connectedAddress;
  }

  /** Nobody wants the connection any more. */
  void cancel() {
    current++;
  }

  private void dial(Attempt attempt) {
    if (attempt.number != current) {
      return; // it is over already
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
