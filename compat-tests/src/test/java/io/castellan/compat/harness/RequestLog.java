package io.castellan.compat.harness;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ApiKey;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Records the API keys of the Kafka requests that pass through its proxies, from any sender.
 * Thread-safe.
 */
public final class RequestLog {
  private final Set<ApiKey> apiKeys = ConcurrentHashMap.newKeySet();
  private final List<Wire> wires = new CopyOnWriteArrayList<>();

  /** Starts a recording proxy to a plaintext Kafka port. The proxy is closed with this recorder. */
  public Wire wire(int target) {
    Wire wire = new Wire(target, Frames::new);
    wires.add(wire);
    return wire;
  }

  /** Returns the API keys seen so far. */
  public Set<ApiKey> apiKeys() {
    return new TreeSet<>(apiKeys);
  }

  /** Closes all proxies. */
  public void close() {
    wires.forEach(Wire::close);
  }

  /**
   * Extracts the API keys from one connection's requests. Owned by the thread that forwards that
   * connection.
   */
  private final class Frames implements Wire.Ear {
    private static final int API_KEY_BYTES = 2;

    /** Accumulates the frame length and API key at the start of a request. */
    private final ByteBuffer head = ByteBuffer.allocate(Integer.BYTES + API_KEY_BYTES);

    /** The number of bytes left in the current frame. */
    private int rest;

    @Override
    public void hear(byte[] bytes, int count) {
      int position = 0;
      while (position < count) {
        if (rest > 0) {
          int passed = Math.min(rest, count - position);
          rest -= passed;
          position += passed;
        } else {
          head.put(bytes[position++]);
          if (!head.hasRemaining()) {
            rest = head.getInt(0) - API_KEY_BYTES;
            int id = head.getShort(Integer.BYTES);
            apiKeys.add(requireNonNull(ApiKey.forId(id), () -> "Unknown API key " + id));
            head.clear();
          }
        }
      }
    }
  }
}
