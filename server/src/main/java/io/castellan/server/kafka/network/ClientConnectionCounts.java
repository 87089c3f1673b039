package io.castellan.server.kafka.network;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/** Counts open connections by listener and client software. Thread-safe. */
public final class ClientConnectionCounts {
  /**
   * The maximum number of combinations of listener and client software that are counted separately.
   * A limit is needed because clients choose their own software names.
   */
  private static final int MAX_KEYS = 1_000;

  private static final ClientSoftwareNameAndVersion OTHERS =
      new ClientSoftwareNameAndVersion("others", "~");

  /** The listener and client software that a connection is counted under. */
  public record CountKey(String listener, ClientSoftwareNameAndVersion software) {}

  private final Map<CountKey, Integer> connections = new ConcurrentHashMap<>();

  /**
   * Counts a connection.
   *
   * @return the key to pass to {@link #decrement}
   */
  public CountKey increment(String listener, ClientSoftwareNameAndVersion software) {
    CountKey key = new CountKey(listener, software);
    if (connections.size() >= MAX_KEYS && !connections.containsKey(key)) {
      key = new CountKey(listener, OTHERS);
    }
    connections.merge(key, 1, Integer::sum);
    return key;
  }

  /**
   * Decrements the connection count of a listener and client software, when a connection closes or
   * its client reports a different software name or version.
   */
  public void decrement(CountKey key) {
    connections.computeIfPresent(key, (k, count) -> count == 1 ? null : count - 1);
  }

  /**
   * Passes each combination of listener and client software, with its connection count, to the
   * action.
   */
  public void forEach(BiConsumer<CountKey, Integer> action) {
    connections.forEach(action);
  }
}
