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
public final class KafkaRequestRecorder {
  private final Set<ApiKey> apiKeys = ConcurrentHashMap.newKeySet();
  private final List<BlackholeProxy> proxies = new CopyOnWriteArrayList<>();

  /** Starts a recording proxy to a plaintext Kafka port. The proxy is closed with this recorder. */
  public BlackholeProxy proxyTo(int target) {
    BlackholeProxy proxy = new BlackholeProxy(target, RequestFrameParser::new);
    proxies.add(proxy);
    return proxy;
  }

  /** Returns the API keys seen so far. */
  public Set<ApiKey> apiKeys() {
    return new TreeSet<>(apiKeys);
  }

  /** Closes all proxies. */
  public void close() {
    proxies.forEach(BlackholeProxy::close);
  }

  /**
   * Extracts the API keys from one connection's requests. Owned by the thread that forwards that
   * connection.
   */
  private final class RequestFrameParser implements BlackholeProxy.TrafficListener {
    private static final int API_KEY_BYTES = 2;

    /** Accumulates the frame length and API key at the start of a request. */
    private final ByteBuffer head = ByteBuffer.allocate(Integer.BYTES + API_KEY_BYTES);

    /** The number of bytes left in the current frame. */
    private int remainingBytes;

    @Override
    public void onBytes(byte[] bytes, int count) {
      int position = 0;
      while (position < count) {
        if (remainingBytes > 0) {
          int skipped = Math.min(remainingBytes, count - position);
          remainingBytes -= skipped;
          position += skipped;
        } else {
          head.put(bytes[position++]);
          if (!head.hasRemaining()) {
            remainingBytes = head.getInt(0) - API_KEY_BYTES;
            int id = head.getShort(Integer.BYTES);
            apiKeys.add(requireNonNull(ApiKey.forId(id), () -> "Unknown API key " + id));
            head.clear();
          }
        }
      }
    }
  }
}
