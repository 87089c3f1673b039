package io.castellan.server.kafka.membership;

import io.castellan.server.zkclient.ZkSessionCredentials;
import io.castellan.server.zkclient.ZkSessionEventListener;
import io.castellan.zk.protocol.EventType;
import java.util.concurrent.atomic.LongAdder;

/**
 * Statistics of the broker's ZooKeeper session. Updated on the controller lane and readable from
 * any thread.
 */
public final class BrokerZkSessionStats {
  private final LongAdder connects = new LongAdder();
  private final LongAdder disconnects = new LongAdder();
  private final LongAdder expiries = new LongAdder();
  private final LongAdder authFailures = new LongAdder();
  private volatile String state = "CONNECTING";

  /**
   * Wraps a ZooKeeper session listener so that each session event is counted before the listener
   * receives it.
   */
  ZkSessionEventListener wrap(ZkSessionEventListener listener) {
    return new ZkSessionEventListener() {
      @Override
      public void onConnected(ZkSessionCredentials session) {
        connects.increment();
        state = "CONNECTED";
        listener.onConnected(session);
      }

      @Override
      public void onDisconnected() {
        disconnects.increment();
        state = "CONNECTING";
        listener.onDisconnected();
      }

      @Override
      public void onExpired() {
        expiries.increment();
        // After a session expires, the ZooKeeper client opens a new one, so the state is
        // CONNECTING.
        state = "CONNECTING";
        listener.onExpired();
      }

      @Override
      public void onAuthFailed() {
        authFailures.increment();
        state = "AUTH_FAILED";
        listener.onAuthFailed();
      }

      @Override
      public void onEvent(EventType type, String path) {
        listener.onEvent(type, path);
      }
    };
  }

  /** Returns the session state under Apache Kafka's name for it. */
  public String state() {
    return state;
  }

  /** Returns the number of connects, including reconnects. */
  public long connects() {
    return connects.sum();
  }

  public long disconnects() {
    return disconnects.sum();
  }

  /** Returns the number of session expirations, each of which made the broker register again. */
  public long expiries() {
    return expiries.sum();
  }

  public long authFailures() {
    return authFailures.sum();
  }
}
