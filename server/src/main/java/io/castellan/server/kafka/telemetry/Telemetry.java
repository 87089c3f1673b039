package io.castellan.server.kafka.telemetry;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.ConfigException;
import io.castellan.server.kafka.NumberProperty;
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
public final class Telemetry {
  private static final Logger log = LoggerFactory.getLogger(Telemetry.class);

  /** The same as Apache Kafka's cache size. The least recently seen clients are evicted. */
  private static final int MAX_CLIENTS = 16_384;

  /** Clients are evicted in batches, so that not every new client causes a full scan. */
  private static final int EVICTED_AT_ONCE = MAX_CLIENTS / 16;

  private static final long SWEEP_INTERVAL_MS = 1000;
  private static final String TOTAL_BYTES = "castellan.telemetry.max.stored.bytes";
  private static final String CLIENT_BYTES = "castellan.telemetry.max.stored.bytes.per.client";

  private static final String OWN_TYPE = "client-metrics/";

  /** The metrics that a client should push and the push interval. */
  public record Task(
      ErrorCode error,
      Uuid clientInstanceId,
      int subscriptionId,
      int intervalMs,
      Set<String> metrics) {}

  private record Wanted(int version, List<Subscription> subscriptions) {}

  private final Clock clock;
  private final int maxBytes;
  private final ConcurrentHashMap<Uuid, MeasuredClient> clients = new ConcurrentHashMap<>();
  private final long maxStoredBytes;
  private final long maxClientBytes;
  private final AtomicLong storedBytes = new AtomicLong();
  private final AtomicBoolean droppingLogged = new AtomicBoolean();
  private volatile long sweptMs = MeasuredClient.NEVER;
  private final LongAdder dropped = new LongAdder();
  private volatile Wanted wanted = new Wanted(0, List.of());

  /**
   * Creates the manager.
   *
   * @param maxBytes {@code telemetry.max.bytes}, the maximum size of a push before and after
   *     decompression
   */
  public Telemetry(int maxBytes, Clock clock) {
    this(
        maxBytes,
        NumberProperty.positive(
            System::getProperty,
            TOTAL_BYTES,
            Math.min(Runtime.getRuntime().maxMemory() / 32, 32 << 20),
            Long.MAX_VALUE),
        NumberProperty.positive(System::getProperty, CLIENT_BYTES, 2 << 20, Long.MAX_VALUE),
        clock);
  }

  /**
   * Creates the manager with explicit memory limits.
   *
   * @param maxStoredBytes the heap for the series of all clients, including labels
   * @param maxClientBytes the heap for the series of one client
   */
  Telemetry(int maxBytes, long maxStoredBytes, long maxClientBytes, Clock clock) {
    this.maxStoredBytes = maxStoredBytes;
    this.maxClientBytes = maxClientBytes;
    this.maxBytes = maxBytes;
    this.clock = clock;
  }

  /** Returns a random client instance ID. */
  public static Uuid newId() {
    java.util.UUID random = java.util.UUID.randomUUID();
    return new Uuid(random.getMostSignificantBits(), random.getLeastSignificantBits());
  }

  /** Returns the maximum size of a push. */
  public int maxBytes() {
    return maxBytes;
  }

  /**
   * Replaces the subscriptions. Must be called from one thread only.
   *
   * @param configs the entity configs by their path under {@code /config}
   */
  public void update(Map<String, Map<String, String>> configs) {
    List<Subscription> subscriptions = new ArrayList<>();
    configs.forEach(
        (path, config) -> {
          if (path.startsWith(OWN_TYPE)) {
            try {
              subscriptions.add(Subscription.of(config));
            } catch (Subscription.BadSubscriptionException | ConfigException e) {
              log.error(
                  "Ignoring an invalid client metrics subscription path={} reason={}",
                  path,
                  e.getMessage());
            }
          }
        });
    wanted = new Wanted(wanted.version + 1, subscriptions);
  }

  /**
   * Handles a GetTelemetrySubscriptions request.
   *
   * @param attributes the client attributes that subscriptions match on
   */
  public Task ask(Uuid id, Map<String, String> traits) {
    long nowMs = clock.monotonicMs();
    makeRoom(id, nowMs);
    Task[] task = new Task[1];
    clients.compute(
        id,
        (key, known) -> {
          MeasuredClient client = known == null ? new MeasuredClient() : known;
          refresh(client, id, traits);
          client.seenMs = nowMs;
          boolean early =
              nowMs - Math.max(client.askedMs, client.pushedMs) < client.intervalMs
                  && client.lastError != ErrorCode.UNKNOWN_SUBSCRIPTION_ID
                  && client.lastError != ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
          if (!early) {
            client.askedMs = nowMs;
            client.lastError = ErrorCode.NONE;
          }
          task[0] =
              new Task(
                  early ? ErrorCode.THROTTLING_QUOTA_EXCEEDED : ErrorCode.NONE,
                  id,
                  client.subscriptionId,
                  client.intervalMs,
                  client.metrics);
          return client;
        });
    return task[0];
  }

  /**
   * Recomputes a client's subscription if the subscriptions have changed, and resets its
   * throttling.
   */
  private void refresh(MeasuredClient client, Uuid id, Map<String, String> traits) {
    Wanted now = wanted;
    if (client.version == now.version) {
      return;
    }
    Set<String> metrics = new TreeSet<>();
    int intervalMs = Subscription.DEFAULT_INTERVAL_MS;
    for (Subscription subscription : now.subscriptions) {
      if (subscription.matches(traits)) {
        metrics.addAll(subscription.metrics());
        intervalMs = Math.min(intervalMs, subscription.intervalMs());
      }
    }
    client.version = now.version;
    client.askedMs = MeasuredClient.NEVER;
    client.pushedMs = MeasuredClient.NEVER;
    client.metrics = metrics.contains(Subscription.ALL) ? Set.of(Subscription.ALL) : metrics;
    retainSelected(client, client.metrics);
    client.intervalMs = intervalMs;
    client.subscriptionId = (client.metrics.toString() + intervalMs).hashCode() ^ id.hashCode();
  }

  private void retainSelected(MeasuredClient client, Set<String> prefixes) {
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
      boolean last,
      Map<String, String> traits) {
    if (id.isZero()) {
      return ErrorCode.INVALID_REQUEST;
    }
    long nowMs = clock.monotonicMs();
    makeRoom(id, nowMs);
    sweep(nowMs);
    ErrorCode[] error = new ErrorCode[1];
    clients.compute(
        id,
        (key, known) -> {
          MeasuredClient client = known == null ? new MeasuredClient() : known;
          refresh(client, id, traits);
          client.seenMs = nowMs;
          error[0] = check(client, subscriptionId, codec, metrics, last, nowMs);
          client.ended |= last;
          if (error[0] == ErrorCode.NONE && metrics.size() > 0 && !client.metrics.isEmpty()) {
            error[0] = take(client, codec, metrics);
          }
          client.lastError = error[0];
          return client;
        });
    return error[0];
  }

  private ErrorCode check(
      MeasuredClient client,
      int subscriptionId,
      byte codec,
      Bytes metrics,
      boolean last,
      long nowMs) {
    if (client.ended) {
      return ErrorCode.INVALID_REQUEST;
    }
    // The first push is allowed at any time, because clients add jitter to it.
    boolean due = client.askedMs > client.pushedMs || nowMs - client.pushedMs >= client.intervalMs;
    if (!due && !last) {
      return ErrorCode.THROTTLING_QUOTA_EXCEEDED;
    }
    client.pushedMs = nowMs;
    if (subscriptionId != client.subscriptionId) {
      return ErrorCode.UNKNOWN_SUBSCRIPTION_ID;
    }
    if (Compression.ofId(codec) == null) {
      return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
    }
    return metrics.size() > maxBytes ? ErrorCode.TELEMETRY_TOO_LARGE : ErrorCode.NONE;
  }

  private ErrorCode take(MeasuredClient client, byte codec, Bytes metrics) {

    try {
      ByteBuf unpacked = unpack(codec, metrics);
      if (unpacked.readableBytes() > maxBytes) {
        return ErrorCode.TELEMETRY_TOO_LARGE;
      }

      OtlpMetrics.read(
          unpacked,
          (name, labels, kind, value) -> {
            if (Subscription.selects(client.metrics, name)) {
              long before = client.bytes;
              long allowed =
                  Math.min(maxClientBytes, before + (maxStoredBytes - storedBytes.get()));
              if (client.take(name, labels, kind, value, allowed)) {
                storedBytes.addAndGet(client.bytes - before);
              } else {
                onDropped();
              }
            }
          });
      return ErrorCode.NONE;
    } catch (StorageException nativeLibraryMissing) {
      return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE; // Already logged where loading failed.
    } catch (DecodeException | IOException notThat) {
      log.debug("Cannot decode metrics pushed by a client reason={}", notThat.getMessage());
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
          TOTAL_BYTES,
          CLIENT_BYTES,
          maxStoredBytes,
          maxClientBytes,
          OtlpMetrics.MAX_LABELS);
    }
  }

  /**
   * Decompresses at most one byte more than the limit, which is enough to detect an oversized push.
   */
  private ByteBuf unpack(byte codec, Bytes metrics) throws IOException {
    Compression compression = Compression.ofId(codec);
    ByteBuf packed = metrics.asByteBuf();
    if (compression == null || compression == Compression.NONE) {
      return packed;
    }
    try (InputStream in =
        compression.newInputStream(packed, packed.readerIndex(), packed.readableBytes())) {
      return Unpooled.wrappedBuffer(
          in.readNBytes((int) Math.min(maxBytes + 1L, Integer.MAX_VALUE)));
    }
  }

  private void makeRoom(Uuid id, long nowMs) {
    if (clients.size() < MAX_CLIENTS || clients.containsKey(id)) {
      return;
    }
    forgetGone(nowMs);
    List<Map.Entry<Uuid, Long>> lastSeen = new ArrayList<>();
    clients.forEach((key, client) -> lastSeen.add(Map.entry(key, client.seenMs)));
    lastSeen.sort(Map.Entry.comparingByValue());
    int excess = Math.max(0, lastSeen.size() - (MAX_CLIENTS - EVICTED_AT_ONCE));
    lastSeen.subList(0, excess).forEach(silent -> forget(silent.getKey()));
  }

  /**
   * Removes expired clients periodically, so that they release their memory even if nothing scrapes
   * the metrics.
   */
  private void sweep(long nowMs) {
    if (nowMs - sweptMs >= SWEEP_INTERVAL_MS) {
      sweptMs = nowMs;
      forgetGone(nowMs);
    }
  }

  private void forgetGone(long nowMs) {
    clients.forEach(
        (id, client) -> {
          if (client.isGone(nowMs)) {
            forget(id);
          }
        });
  }

  private void forget(Uuid id) {
    MeasuredClient gone = clients.remove(id);
    if (gone != null) {
      storedBytes.addAndGet(-gone.bytes);
    }
  }

  /** Receives the stored samples. */
  public interface Reader {
    /**
     * Accepts one sample.
     *
     * @param isCounter true for a counter, false for a gauge
     */
    void accept(
        Uuid clientInstanceId,
        String name,
        Map<String, String> labels,
        boolean total,
        double value);
  }

  /** Passes the samples of all unexpired clients to the visitor. */
  public void read(Reader reader) {
    forgetGone(clock.monotonicMs());
    Wanted now = wanted;
    Set<String> prefixes = new TreeSet<>();
    now.subscriptions.forEach(subscription -> prefixes.addAll(subscription.metrics()));
    for (Uuid id : clients.keySet()) {
      clients.computeIfPresent(
          id,
          (key, client) -> {
            if (client.version != now.version) {
              retainSelected(
                  // The client has not been seen since the subscriptions changed.
                  client, prefixes);
            }
            client.readings.forEach(
                (series, reading) ->
                    reader.accept(
                        id, series.name(), series.labels(), reading.total(), reading.value()));
            return client;
          });
    }
  }

  /** Returns the number of data points dropped because they exceeded a limit. */
  public long droppedCount() {
    return dropped.sum();
  }
}
