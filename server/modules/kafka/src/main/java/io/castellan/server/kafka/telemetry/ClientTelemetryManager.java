package io.castellan.server.kafka.telemetry;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.common.NumericSystemProperty;
import io.castellan.server.lane.Clock;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages client telemetry subscriptions and stores the metrics that clients push (KIP-714).
 * Thread-safe.
 */
public final class ClientTelemetryManager {
  private static final Logger log = LoggerFactory.getLogger(ClientTelemetryManager.class);

  /**
   * The maximum number of tracked clients, which matches Apache Kafka's cache size. The least
   * recently seen clients are evicted.
   */
  private static final int MAX_CLIENTS = 16_384;

  /**
   * The number of clients evicted at a time. Evicting in batches avoids a scan of all clients for
   * every new client.
   */
  private static final int EVICTION_BATCH_SIZE = MAX_CLIENTS / 16;

  private static final long SWEEP_INTERVAL_MS = 1000;
  private static final String TOTAL_BYTES_PROPERTY = "castellan.telemetry.max.stored.bytes";
  private static final String CLIENT_BYTES_PROPERTY =
      "castellan.telemetry.max.stored.bytes.per.client";

  /** The metrics that a client should push and the push interval. */
  public record ClientSubscription(
      ErrorCode error,
      Uuid clientInstanceId,
      int subscriptionId,
      int intervalMs,
      Set<String> metrics) {}

  private record SubscriptionSet(int version, List<ClientMetricsSubscription> subscriptions) {}

  private final Clock clock;
  private final int maxBytes;
  private final ConcurrentHashMap<Uuid, ClientTelemetryInstance> clients =
      new ConcurrentHashMap<>();
  private final long maxStoredBytes;
  private final long maxClientBytes;
  private final AtomicLong storedBytes = new AtomicLong();
  private final AtomicBoolean droppingLogged = new AtomicBoolean();
  private volatile long lastSweepMs = ClientTelemetryInstance.NEVER;
  private final LongAdder dropped = new LongAdder();
  private volatile SubscriptionSet subscriptionSet = new SubscriptionSet(0, List.of());

  /**
   * Creates the client telemetry manager.
   *
   * @param maxBytes {@code telemetry.max.bytes}, the maximum size of a PushTelemetry payload, both
   *     before and after decompression
   */
  public ClientTelemetryManager(int maxBytes, Clock clock) {
    this(
        maxBytes,
        NumericSystemProperty.getPositive(
            System::getProperty,
            TOTAL_BYTES_PROPERTY,
            Math.min(Runtime.getRuntime().maxMemory() / 32, 32 << 20),
            Long.MAX_VALUE),
        NumericSystemProperty.getPositive(
            System::getProperty, CLIENT_BYTES_PROPERTY, 2 << 20, Long.MAX_VALUE),
        clock);
  }

  /**
   * Creates the client telemetry manager with explicit memory limits.
   *
   * @param maxStoredBytes the maximum heap size of all clients' stored metrics, including labels
   * @param maxClientBytes the maximum heap size of one client's stored metrics
   */
  ClientTelemetryManager(int maxBytes, long maxStoredBytes, long maxClientBytes, Clock clock) {
    this.maxStoredBytes = maxStoredBytes;
    this.maxClientBytes = maxClientBytes;
    this.maxBytes = maxBytes;
    this.clock = clock;
  }

  /** Returns a random client instance ID. */
  public static Uuid newClientInstanceId() {
    java.util.UUID random = java.util.UUID.randomUUID();
    return new Uuid(random.getMostSignificantBits(), random.getLeastSignificantBits());
  }

  /** Returns the maximum size in bytes of the metrics in one PushTelemetry request. */
  public int maxBytes() {
    return maxBytes;
  }

  /**
   * Replaces the subscriptions. Must be called from one thread only.
   *
   * @param configs may include those of other kinds of entity
   */
  public void update(Map<ConfigEntity, Map<String, String>> configs) {
    List<ClientMetricsSubscription> subscriptions = new ArrayList<>();
    configs.forEach((entity, config) -> {
      if (entity.type() == ConfigEntity.Type.CLIENT_METRICS) {
        try {
          subscriptions.add(ClientMetricsSubscription.of(config));
        } catch (ClientMetricsSubscription.InvalidSubscriptionException | ConfigException e) {
          log.error(
              "Ignoring an invalid client metrics subscription entity={} reason={}",
              entity,
              e.getMessage());
        }
      }
    });
    subscriptionSet = new SubscriptionSet(subscriptionSet.version + 1, subscriptions);
  }

  /**
   * Handles a GetTelemetrySubscriptions request.
   *
   * @param attributes the client attributes that subscriptions match on
   */
  public ClientSubscription getSubscription(Uuid id, Map<String, String> attributes) {
    long nowMs = clock.monotonicMs();
    evictIfFull(id, nowMs);
    ClientSubscription[] result = new ClientSubscription[1];
    clients.compute(
        id,
        (key, existing) -> {
          ClientTelemetryInstance client =
              existing == null ? new ClientTelemetryInstance() : existing;
          refresh(client, id, attributes);
          client.lastSeenMs = nowMs;
          boolean tooEarly =
              nowMs - Math.max(client.lastGetMs, client.lastPushMs) < client.intervalMs
                  && client.lastError != ErrorCode.UNKNOWN_SUBSCRIPTION_ID
                  && client.lastError != ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
          if (!tooEarly) {
            client.lastGetMs = nowMs;
            client.lastError = ErrorCode.NONE;
          }
          result[0] =
              new ClientSubscription(
                  tooEarly ? ErrorCode.THROTTLING_QUOTA_EXCEEDED : ErrorCode.NONE,
                  id,
                  client.subscriptionId,
                  client.intervalMs,
                  client.metrics);
          return client;
        });
    return result[0];
  }

  /**
   * Recomputes which metrics a client must push, if the configured subscriptions have changed.
   * After such a change, the client may send its next request without waiting for the push
   * interval.
   */
  private void refresh(ClientTelemetryInstance client, Uuid id, Map<String, String> attributes) {
    SubscriptionSet current = subscriptionSet;
    if (client.subscriptionsVersion == current.version) {
      return;
    }
    Set<String> metrics = new TreeSet<>();
    int intervalMs = ClientMetricsSubscription.DEFAULT_INTERVAL_MS;
    for (ClientMetricsSubscription subscription : current.subscriptions) {
      if (subscription.matches(attributes)) {
        metrics.addAll(subscription.metrics());
        intervalMs = Math.min(intervalMs, subscription.intervalMs());
      }
    }
    client.subscriptionsVersion = current.version;
    client.lastGetMs = ClientTelemetryInstance.NEVER;
    client.lastPushMs = ClientTelemetryInstance.NEVER;
    client.metrics =
        metrics.contains(ClientMetricsSubscription.ALL)
            ? Set.of(ClientMetricsSubscription.ALL)
            : metrics;
    retainSelected(client, client.metrics);
    client.intervalMs = intervalMs;
    client.subscriptionId = (client.metrics.toString() + intervalMs).hashCode() ^ id.hashCode();
  }

  private void retainSelected(ClientTelemetryInstance client, Set<String> prefixes) {
    long before = client.bytes;
    client.retainSelected(prefixes);
    storedBytes.addAndGet(client.bytes - before);
  }

  /**
   * Handles a PushTelemetry request.
   *
   * @param codec the compression type ID
   * @param terminating whether the client is shutting down
   */
  public ErrorCode push(
      Uuid id,
      int subscriptionId,
      byte codec,
      Bytes metrics,
      boolean terminating,
      Map<String, String> attributes) {
    if (id.isZero()) {
      return ErrorCode.INVALID_REQUEST;
    }
    long nowMs = clock.monotonicMs();
    evictIfFull(id, nowMs);
    sweep(nowMs);
    ErrorCode[] error = new ErrorCode[1];
    clients.compute(
        id,
        (key, existing) -> {
          ClientTelemetryInstance client =
              existing == null ? new ClientTelemetryInstance() : existing;
          refresh(client, id, attributes);
          client.lastSeenMs = nowMs;
          error[0] = validatePush(client, subscriptionId, codec, metrics, terminating, nowMs);
          client.terminated |= terminating;
          if (error[0] == ErrorCode.NONE && metrics.size() > 0 && !client.metrics.isEmpty()) {
            error[0] = storeMetrics(client, codec, metrics);
          }
          client.lastError = error[0];
          return client;
        });
    return error[0];
  }

  private ErrorCode validatePush(
      ClientTelemetryInstance client,
      int subscriptionId,
      byte codec,
      Bytes metrics,
      boolean terminating,
      long nowMs) {
    if (client.terminated) {
      return ErrorCode.INVALID_REQUEST;
    }
    // Never reject the first push after GetTelemetrySubscriptions as too early. Clients send that
    // push after a random delay, which may be shorter than the push interval.
    boolean due =
        client.lastGetMs > client.lastPushMs || nowMs - client.lastPushMs >= client.intervalMs;
    if (!due && !terminating) {
      return ErrorCode.THROTTLING_QUOTA_EXCEEDED;
    }
    client.lastPushMs = nowMs;
    if (subscriptionId != client.subscriptionId) {
      return ErrorCode.UNKNOWN_SUBSCRIPTION_ID;
    }
    if (Compression.ofId(codec) == null) {
      return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
    }
    return metrics.size() > maxBytes ? ErrorCode.TELEMETRY_TOO_LARGE : ErrorCode.NONE;
  }

  private ErrorCode storeMetrics(ClientTelemetryInstance client, byte codec, Bytes metrics) {

    try {
      ByteBuf decompressed = decompress(codec, metrics);
      if (decompressed.readableBytes() > maxBytes) {
        return ErrorCode.TELEMETRY_TOO_LARGE;
      }

      OtlpMetricsDecoder.read(
          decompressed,
          (name, labels, kind, value) -> {
            if (ClientMetricsSubscription.selects(client.metrics, name)) {
              long before = client.bytes;
              long allowed =
                  Math.min(maxClientBytes, before + (maxStoredBytes - storedBytes.get()));
              if (client.store(name, labels, kind, value, allowed)) {
                storedBytes.addAndGet(client.bytes - before);
              } else {
                onDropped();
              }
            }
          });
      return ErrorCode.NONE;
    } catch (StorageException nativeLibraryMissing) {
      // The native compression library is missing. Nothing is logged here, because the failure was
      // logged when the library failed to load.
      return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
    } catch (DecodeException | IOException malformed) {
      log.debug("Cannot decode metrics pushed by a client reason={}", malformed.getMessage());
      return ErrorCode.INVALID_RECORD;
    }
  }

  private void onDropped() {
    dropped.increment();
    if (!droppingLogged.getAndSet(true)) {
      log.warn(
          "Dropping client metrics that exceed the telemetry limits;"
              + " castellan_client_telemetry_dropped_total counts them. Narrow the subscription, or"
              + " raise -D{} or -D{} maxBytes={} maxBytesPerClient={} maxLabels={}",
          TOTAL_BYTES_PROPERTY,
          CLIENT_BYTES_PROPERTY,
          maxStoredBytes,
          maxClientBytes,
          OtlpMetricsDecoder.MAX_LABELS);
    }
  }

  /**
   * Decompresses at most one byte more than the limit, which is enough to detect an oversized push.
   */
  private ByteBuf decompress(byte codec, Bytes metrics) throws IOException {
    Compression compression = Compression.ofId(codec);
    ByteBuf compressed = metrics.asByteBuf();
    if (compression == null || compression == Compression.NONE) {
      return compressed;
    }
    try (InputStream in =
        compression.newInputStream(
            compressed, compressed.readerIndex(), compressed.readableBytes())) {
      return Unpooled.wrappedBuffer(
          in.readNBytes((int) Math.min(maxBytes + 1L, Integer.MAX_VALUE)));
    }
  }

  private void evictIfFull(Uuid id, long nowMs) {
    if (clients.size() < MAX_CLIENTS || clients.containsKey(id)) {
      return;
    }
    removeExpired(nowMs);
    List<Map.Entry<Uuid, Long>> lastSeen = new ArrayList<>();
    clients.forEach((key, client) -> lastSeen.add(Map.entry(key, client.lastSeenMs)));
    lastSeen.sort(Map.Entry.comparingByValue());
    int excess = Math.max(0, lastSeen.size() - (MAX_CLIENTS - EVICTION_BATCH_SIZE));
    lastSeen.subList(0, excess).forEach(entry -> removeClient(entry.getKey()));
  }

  /**
   * Removes expired clients periodically, so that they release their memory even if nothing scrapes
   * the metrics.
   */
  private void sweep(long nowMs) {
    if (nowMs - lastSweepMs >= SWEEP_INTERVAL_MS) {
      lastSweepMs = nowMs;
      removeExpired(nowMs);
    }
  }

  private void removeExpired(long nowMs) {
    clients.forEach((id, client) -> {
      if (client.isExpired(nowMs)) {
        removeClient(id);
      }
    });
  }

  private void removeClient(Uuid id) {
    ClientTelemetryInstance removed = clients.remove(id);
    if (removed != null) {
      storedBytes.addAndGet(-removed.bytes);
    }
  }

  /** Receives the metric values that clients have pushed. */
  public interface SampleVisitor {
    /**
     * Called with the latest value of one metric that a client has pushed.
     *
     * @param isCounter true for a counter, false for a gauge
     */
    void accept(
        Uuid clientInstanceId,
        String name,
        Map<String, String> labels,
        boolean isCounter,
        double value);
  }

  /** Passes the latest pushed metric values of every unexpired client to the visitor. */
  public void forEachSample(SampleVisitor visitor) {
    removeExpired(clock.monotonicMs());
    SubscriptionSet current = subscriptionSet;
    Set<String> prefixes = new TreeSet<>();
    current.subscriptions.forEach(subscription -> prefixes.addAll(subscription.metrics()));
    for (Uuid id : clients.keySet()) {
      clients.computeIfPresent(
          id,
          (key, client) -> {
            if (client.subscriptionsVersion != current.version) {
              retainSelected(
                  // The subscriptions have changed since this client's last request, so drop its
                  // series that are no longer subscribed.
                  client, prefixes);
            }
            client.samples.forEach((series, sample) ->
                visitor.accept(
                    id, series.name(), series.labels(), sample.isCounter(), sample.value()));
            return client;
          });
    }
  }

  /** Returns the number of data points dropped because they exceeded a limit. */
  public long droppedCount() {
    return dropped.sum();
  }
}
