package io.castellan.server.console.client;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.HostPort;
import io.castellan.server.console.common.ConsoleException;
import io.castellan.server.console.common.ResponseTooLargeException;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.BrokerException;
import io.castellan.server.kafkaclient.KafkaCall;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A blocking client for a Kafka cluster. It authenticates as one principal and opens at most two
 * connections per broker. Thread-safe. Failures are thrown as {@link ConsoleException}.
 *
 * <p>Never send a request that makes the broker wait, such as a Fetch with a wait time. All
 * anonymous console users share one client, and a broker handles the requests of a connection in
 * order, so the wait would delay them all.
 */
public final class KafkaClusterClient implements AutoCloseable {
  /**
   * The value of the {@code timeoutMs} field in admin requests. It is shorter than the time that
   * this client waits for a response.
   */
  public static final int ADMIN_TIMEOUT_MS = 10_000;

  /** The first Metadata version that can turn off the auto-creation of topics. */
  private static final int METADATA_MIN_VERSION = 4;

  /** Earlier ApiVersions responses omit the features that can be off (KAFKA-17011). */
  private static final int ALL_FEATURES_VERSION = 4;

  private final Supplier<List<HostPort>> bootstrapServers;
  private final Function<HostPort, BlockingKafkaClient> newClient;
  private final Map<ConnectionKey, BlockingKafkaClient> connections = new ConcurrentHashMap<>();
  private volatile Map<Integer, HostPort> brokers = Map.of();
  private volatile @Nullable HostPort lastResponder;
  private volatile boolean closed;

  /**
   * Requests that read records have their own connection. A large response, a fetch quota or remote
   * storage would otherwise delay all other requests, and a response above the size limit closes
   * the connection.
   */
  private record ConnectionKey(HostPort address, boolean forRecords) {}

  KafkaClusterClient(
      Supplier<List<HostPort>> bootstrapServers,
      Function<HostPort, BlockingKafkaClient> newClient) {
    this.bootstrapServers = bootstrapServers;
    this.newClient = newClient;
  }

  /** Returns the live brokers and all topics that the user may describe. */
  public Metadata.Response allMetadata() {
    return fetchMetadata(null);
  }

  /** Returns the live brokers and the given topics, each of which may have an error code. */
  public Metadata.Response metadata(Collection<String> topics) {
    return fetchMetadata(
        topics.stream().map(name -> new Metadata.Request.Topic(Uuid.ZERO, name)).toList());
  }

  /** Returns the metadata of one topic, which must exist and be visible to the user. */
  public Metadata.Response.Topic topic(String name) {
    if (!name.matches("[a-zA-Z0-9._-]{1,249}")) {
      throw ConsoleException.notFound(
          "There is no such topic. A topic name has up to 249 letters, digits, dots, underscores"
              + " and hyphens.");
    }
    Metadata.Response.Topic topic = metadata(List.of(name)).topics().get(0);
    KafkaErrorTranslator.check(topic.errorCode(), null, "describe topic " + name);
    return topic;
  }

  /** Waits briefly until a topic's metadata shows a change that was just acknowledged. */
  public void awaitMetadata(String topic, Predicate<Metadata.Response.Topic> showsChange) {
    MetadataPropagationWaiter.await(
        () -> showsChange.test(metadata(List.of(topic)).topics().get(0)));
  }

  private Metadata.Response fetchMetadata(@Nullable List<Metadata.Request.Topic> topics) {
    Metadata.Response metadata =
        sendToAnyBroker(
            KafkaCall.of(new Metadata.Request(topics, false, false, false), Metadata.Response.class)
                .since(METADATA_MIN_VERSION));
    Map<Integer, HostPort> live = new TreeMap<>();
    metadata.brokers().forEach(b -> live.put(b.nodeId(), new HostPort(b.host(), b.port())));
    if (!live.equals(brokers)) {
      brokers = live;
      closeUnusedConnections();
    }
    return metadata;
  }

  private void closeUnusedConnections() {
    Set<HostPort> used = candidates();
    for (ConnectionKey key : List.copyOf(connections.keySet())) {
      BlockingKafkaClient unused = used.contains(key.address()) ? null : connections.remove(key);
      if (unused != null) {
        unused.close();
      }
    }
  }

  /** Returns whether any one broker supports the API. It uses ApiVersions, which needs no ACL. */
  public boolean supports(ApiKey api) {
    return apiVersions().apiKeys().stream().anyMatch(range -> range.apiKey() == api.id());
  }

  /** Returns the APIs and features of any one broker. */
  public ApiVersions.Response apiVersions() {
    return sendToAnyBroker(
        BlockingKafkaClient.apiVersions(KafkaClientFactory.CLIENT_ID)
            .versions(0, ALL_FEATURES_VERSION));
  }

  /** Sends a request that any broker can serve, trying one broker after another. */
  public <T> T sendToAnyBroker(KafkaCall<?, T> call) {
    ConsoleException failure = null;
    for (HostPort address : candidates()) {
      try {
        T result = await(sendAsync(address, call, readsRecords(call)));
        lastResponder = address;
        return result;
      } catch (ConsoleException e) {
        if (e.status() != 503 || Thread.currentThread().isInterrupted()) {
          throw e;
        }
        failure = failure == null ? e : failure;
      }
    }
    throw failure != null
        ? failure
        : ConsoleException.unavailable(
            "The broker in this process is not running yet. Its log says what it is waiting for.");
  }

  private Set<HostPort> candidates() {
    Set<HostPort> candidates = new LinkedHashSet<>();
    HostPort last = lastResponder;
    if (last != null) {
      candidates.add(last);
    }
    candidates.addAll(bootstrapServers.get());
    candidates.addAll(brokers.values());
    return candidates;
  }

  /**
   * Sends a request to the controller named in the Metadata response. In a KRaft cluster, that is a
   * broker, which forwards the request to the real controller.
   */
  public <T> T sendToController(KafkaCall<?, T> call) {
    int controllerId = metadata(List.of()).controllerId();
    if (controllerId < 0) {
      throw ConsoleException.unavailable(
          "The cluster has no controller at the moment. The overview says why.");
    }
    return send(controllerId, call);
  }

  /** Sends a request to one broker and waits for the result. */
  public <T> T send(int brokerId, KafkaCall<?, T> call) {
    return await(sendAsync(brokerId, call));
  }

  /**
   * Sends one request to each of several brokers in parallel, and waits for all results.
   *
   * @param onFailure receives the message for each broker that did not respond
   * @return the results by broker id, without the brokers that did not respond
   */
  public <T> Map<Integer, T> sendToEach(
      Map<Integer, ? extends KafkaCall<?, T>> calls, Consumer<String> onFailure) {
    return sendToEach(calls, false, onFailure);
  }

  /**
   * Like {@link #sendToEach(Map, Consumer)}.
   *
   * @param searches whether the requests search the logs, which may be in remote storage
   */
  <T> Map<Integer, T> sendToEach(
      Map<Integer, ? extends KafkaCall<?, T>> calls, boolean searches, Consumer<String> onFailure) {
    Map<Integer, CompletableFuture<T>> pending = new TreeMap<>();
    calls.forEach(
        (brokerId, call) ->
            pending.put(brokerId, sendAsync(brokerId, call, searches || readsRecords(call))));
    Map<Integer, T> results = new TreeMap<>();
    pending.forEach(
        (brokerId, result) -> {
          try {
            results.put(brokerId, await(result));
          } catch (ConsoleException e) {
            onFailure.accept(e.getMessage());
          }
        });
    return results;
  }

  /** Sends a request to one broker. It blocks only to look up a broker that is not yet known. */
  public <T> CompletableFuture<T> sendAsync(int brokerId, KafkaCall<?, T> call) {
    return sendAsync(brokerId, call, readsRecords(call));
  }

  private static boolean readsRecords(KafkaCall<?, ?> call) {
    return call.api() == ApiKey.FETCH;
  }

  private <T> CompletableFuture<T> sendAsync(
      int brokerId, KafkaCall<?, T> call, boolean forRecords) {
    if (!brokers.containsKey(brokerId)) {
      metadata(List.of());
    }
    HostPort address = brokers.get(brokerId);
    return address == null
        ? CompletableFuture.failedFuture(
            ConsoleException.unavailable("Broker " + brokerId + " is not running."))
        : sendAsync(address, call, forRecords);
  }

  /** Waits for the result of {@link #sendAsync}, which the request timeout bounds. */
  public static <T> T await(CompletableFuture<T> result) {
    try {
      return result.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ConsoleException.unavailable("The console is shutting down.");
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    }
  }

  private <T> CompletableFuture<T> sendAsync(
      HostPort address, KafkaCall<?, T> call, boolean forRecords) {
    BlockingKafkaClient connection =
        connections.computeIfAbsent(
            new ConnectionKey(address, forRecords), key -> newClient.apply(address));
    if (closed) {
      // This client was closed concurrently, because the user's console session ended.
      connection.close();
    }
    return connection
        .async()
        .send(call)
        .exceptionallyCompose(
            e ->
                CompletableFuture.failedFuture(
                    e.getCause() instanceof BrokerException cause ? explain(cause, address) : e));
  }

  private static ConsoleException explain(BrokerException failure, HostPort address) {
    String broker = address.host() + ":" + address.port();
    String api = failure.api().displayName();
    return switch (failure.kind()) {
      case NO_RESPONSE ->
          ConsoleException.unavailable("No response from the " + failure.getMessage() + ".");
      case CONNECTION_REFUSED ->
          ConsoleException.unavailable(
              "No response from the broker at " + broker + ": connection refused.");
      case AUTHENTICATION_FAILED ->
          ConsoleException.unauthenticated("Kafka rejected the credentials.");
      case INVALID_REQUEST ->
          ConsoleException.badRequest("Cannot send " + failure.getMessage() + ".");
      case RESPONSE_TOO_LARGE -> new ResponseTooLargeException(broker, api);
      case UNSUPPORTED_VERSION ->
          new ConsoleException(
              501,
              "The broker at %s does not support the %s request that this needs."
                  .formatted(broker, api));
    };
  }

  @Override
  public void close() {
    closed = true;
    connections.values().forEach(BlockingKafkaClient::close);
  }
}
