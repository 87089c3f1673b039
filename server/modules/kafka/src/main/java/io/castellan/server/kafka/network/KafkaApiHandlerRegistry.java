package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.ErrorCounts;
import io.castellan.kafka.protocol.schema.WireWriter;
import io.castellan.server.metrics.MetricRegistry;
import io.netty.buffer.Unpooled;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maps each API to its handler and supported versions. ApiVersions responses are built from this
 * registry.
 *
 * <p>Handlers are registered while the broker is assembled. Once a listener is open, the only
 * allowed change is to limit an advertised version.
 */
public final class KafkaApiHandlerRegistry {

  /**
   * An API that the broker serves.
   *
   * @param minVersion the lowest served version, inclusive
   * @param maxVersion the highest served version, inclusive
   */
  public record ServedApi(
      KafkaApiHandlerBinding<?, ?> binding,
      short minVersion,
      short maxVersion,
      RequestMetrics metrics) {

    public ApiKey api() {
      return binding.api();
    }

    /** Returns whether the version is supported. */
    public boolean serves(int version) {
      return version >= minVersion && version <= maxVersion;
    }

    /**
     * Handles and counts a request that has no connection of its own. {@code done} receives null in
     * place of a closed connection.
     */
    public void call(RequestContext context, Record request, Consumer<@Nullable Record> done) {
      RequestMetrics.Requests counts = metrics.forRequest(request);
      long startNanos = System.nanoTime();
      counts.onRequest(context.version());
      binding.call(
          context,
          request,
          response -> {
            if (response != null) {
              counts.onResponse(countErrors(binding.responseType(), context.version(), response));
            }
            counts.onCompleted(System.nanoTime() - startNanos);
            done.accept(response);
          });
    }

    private static <R extends Record> ErrorCounts countErrors(
        Class<R> type, int version, Record response) {
      WireWriter scratch = new WireWriter(Unpooled.buffer());
      try {
        CODECS.of(type, version).write(type.cast(response), scratch);
      } catch (IllegalArgumentException e) {
        // Whoever sends the response reports that it does not fit its version.
      }
      return scratch.errorCounts();
    }
  }

  private static final Codecs CODECS = Codecs.interpreted();

  private final Map<ApiKey, ServedApi> table = new EnumMap<>(ApiKey.class);

  private final Map<ApiKey, Short> maxAdvertisedVersions = new ConcurrentHashMap<>();
  private final Map<ApiKey, BooleanSupplier> advertised = new EnumMap<>(ApiKey.class);
  private volatile @Nullable PeerUpgrade peerUpgrade;
  private Collection<ServedApi> controllerApis = List.of();

  /** Starts to serve the request that no ApiVersions response lists. May be called at any time. */
  public void setPeerUpgrade(PeerUpgrade upgrade) {
    peerUpgrade = upgrade;
  }

  @Nullable PeerUpgrade peerUpgrade() {
    return peerUpgrade;
  }

  /**
   * Registers a handler for every version of its API that the protocol module can read and write.
   */
  public <Q extends Record, R extends Record> void register(
      Class<Q> requestType, KafkaApiHandler<Q, R> handler) {
    KafkaApiHandlerBinding<Q, R> binding = new KafkaApiHandlerBinding<>(requestType, handler);
    add(binding, binding.api().maxVersion());
  }

  /** Registers a handler for the versions of its API up to and including {@code maxVersion}. */
  public <Q extends Record, R extends Record> void register(
      Class<Q> requestType, KafkaApiHandler<Q, R> handler, int maxVersion) {
    add(new KafkaApiHandlerBinding<>(requestType, handler), maxVersion);
  }

  /** Like {@link #register}, but in the place of any handler that the API has. */
  public <Q extends Record, R extends Record> void replace(
      Class<Q> requestType, KafkaApiHandler<Q, R> handler) {
    table.remove(KafkaApiHandlerBinding.apiOf(requestType));
    register(requestType, handler);
  }

  /** Makes a registered API respond with {@code UNSUPPORTED_VERSION} whenever it is not enabled. */
  public void serveWhile(ApiKey api, BooleanSupplier enabled) {
    rebind(api, binding -> binding.guarded(enabled, ErrorCode.UNSUPPORTED_VERSION));
  }

  /**
   * Shows each request of a registered API to an observer before its handler, on its event loop.
   */
  public <Q extends Record> void observe(
      Class<Q> requestType, BiConsumer<RequestContext, Q> observer) {
    rebind(
        KafkaApiHandlerBinding.apiOf(requestType),
        binding ->
            binding.observed(
                (context, request) -> observer.accept(context, requestType.cast(request))));
  }

  private void rebind(ApiKey api, UnaryOperator<KafkaApiHandlerBinding<?, ?>> change) {
    table.computeIfPresent(
        api,
        (key, served) ->
            new ServedApi(
                change.apply(served.binding()),
                served.minVersion(),
                served.maxVersion(),
                served.metrics()));
  }

  /** Leaves an API out of ApiVersions responses whenever it is not enabled. */
  public void advertiseWhile(ApiKey api, BooleanSupplier enabled) {
    advertised.put(api, enabled);
  }

  private void add(KafkaApiHandlerBinding<?, ?> binding, int maxVersion) {
    ApiKey api = binding.api();
    if (!api.serves(maxVersion)) {
      throw new IllegalArgumentException(
          String.format(
              "%s has no version %d; its versions are %d to %d",
              api, maxVersion, api.minVersion(), api.maxVersion()));
    }
    ServedApi served =
        new ServedApi(binding, api.minVersion(), (short) maxVersion, new RequestMetrics(api));
    if (table.putIfAbsent(api, served) != null) {
      throw new IllegalArgumentException(api + " already has a handler");
    }
  }

  /**
   * Stops advertising versions above {@code maxVersion}. Clients that already use a higher version
   * are still served.
   *
   * @return true if this is the first time that the API's advertised versions are limited
   */
  public boolean capAdvertisedVersion(ApiKey api, int maxVersion) {
    return maxAdvertisedVersions.put(api, (short) maxVersion) == null;
  }

  /**
   * Returns the highest version of an API that ApiVersions advertises. If the API is not advertised
   * at all, the result is less than its minimum version.
   */
  public short maxAdvertisedVersion(ServedApi served) {
    BooleanSupplier enabled = advertised.get(served.api());
    if (enabled != null && !enabled.getAsBoolean()) {
      return -1;
    }
    return maxAdvertisedVersions.getOrDefault(served.api(), served.maxVersion());
  }

  /** Returns the handler and supported versions of an API, or null if it has no handler. */
  public @Nullable ServedApi find(ApiKey api) {
    return table.get(api);
  }

  /** Returns all registered APIs in ascending key order. */
  public Collection<ServedApi> servedApis() {
    return Collections.unmodifiableCollection(table.values());
  }

  /** Adds the requests of this node's controller to the request metrics, as Apache Kafka does. */
  public void includeInMetrics(KafkaApiHandlerRegistry controller) {
    controllerApis = controller.servedApis();
  }

  /** Declares the metrics of every API and its handler. Call after all handlers are registered. */
  public void declareMetrics(MetricRegistry registry) {
    RequestMetrics.declare(
        registry,
        Stream.concat(servedApis().stream(), controllerApis.stream())
            .map(ServedApi::metrics)
            .toList());
    servedApis().forEach(served -> served.binding().handler().declareMetrics(registry));
  }
}
