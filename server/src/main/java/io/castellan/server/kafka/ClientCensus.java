package io.castellan.server.kafka;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/** Counts open connections by listener and client software. Thread-safe. */
public final class ClientCensus {
  /** Bounds the map, because clients choose their own software names. */
  private static final int MAX_KINDS = 1_000;

  private static final ClientSoftware OTHERS = new ClientSoftware("others", "~");

  /** The listener and client software that a connection is counted under. */
  public record Kind(String listener, ClientSoftware software) {}

  private final Map<Kind, Integer> connections = new ConcurrentHashMap<>();

  /**
   * Counts a connection.
   *
   * @return the key to pass to {@link #leave}
   */
  public Kind enter(String listener, ClientSoftware software) {
    Kind kind = new Kind(listener, software);
    if (connections.size() >= MAX_KINDS && !connections.containsKey(kind)) {
      kind = new Kind(listener, OTHERS);
    }
    connections.merge(kind, 1, Integer::sum);
    return kind;
  }

  /** Stops counting a connection that closed or reported different software. */
  public void leave(Kind kind) {
    connections.computeIfPresent(kind, (k, count) -> count == 1 ? null : count - 1);
  }

  /** Passes each key and its connection count to the action. */
  public void forEach(BiConsumer<Kind, Integer> each) {
    connections.forEach(each);
  }
}
