package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A blocking client for a whole cluster, which finds the brokers and the controller. It opens at
 * most two connections per broker. Thread-safe. Failures are thrown as {@link ClusterException}.
 */
public final class ClusterClient implements AutoCloseable {
  /** The {@code timeoutMs} of admin requests. Connections must wait longer for a response. */
  public static final int ADMIN_TIMEOUT_MS = 10_000;

  /** How long a tool waits for one bootstrap server before it also tries the next. */
  private static final int HEAD_START_MS = 2_000;

  /** Creates connections. */
  public interface Connector {
    /**
     * Returns an unconnected client. The id is -1 for a bootstrap server that is not known by it.
     */
    KafkaSender connect(HostPort address, int brokerId);
  }

  /**
   * Requests that read records have their own connection. A large response, a fetch quota or remote
   * storage would otherwise delay all other requests, and a response above the size limit closes
   * the connection.
   */
  private record ConnectionKey(HostPort address, boolean forRecords) {}

  private final Supplier<List<HostPort>> bootstrapServers;
  private final Connector connector;
  private final Map<ConnectionKey, KafkaSender> connections = new ConcurrentHashMap<>();
  private final @Nullable ConnectionDiagnosis diagnosis;
  private final Set<HostPort> responders = ConcurrentHashMap.newKeySet();
  private volatile Map<Integer, HostPort> brokers = Map.of();
  private volatile @Nullable HostPort lastResponder;
  private volatile boolean closed;

  /**
   * Creates an unconnected client.
   *
   * @param bootstrapServers returns the addresses to try first, or none while a local broker starts
   */
  public ClusterClient(Supplier<List<HostPort>> bootstrapServers, Connector connector) {
    this(bootstrapServers, connector, null);
  }

  private ClusterClient(
      Supplier<List<HostPort>> bootstrapServers,
      Connector connector,
      @Nullable ConnectionDiagnosis diagnosis) {
    this.bootstrapServers = bootstrapServers;
    this.diagnosis = diagnosis;
    this.connector = connector;
  }

  /**
   * Returns an unconnected client for a command-line tool, whose errors name a wrong port, TLS
   * setting or login.
   */
  public static ClusterClient open(
      NettyTransport transport,
      List<HostPort> servers,
      KafkaClientSecurityConfig security,
      BrokerClientConfig config)
      throws IOException {
    return open(transport, () -> servers, security, config);
  }

  /** Returns such a client for bootstrap servers that change. */
  public static ClusterClient open(
      NettyTransport transport,
      Supplier<List<HostPort>> servers,
      KafkaClientSecurityConfig security,
      BrokerClientConfig config)
      throws IOException {
    Codecs codecs = Codecs.interpreted();
    NettyTransport secured = transport.withSecurity(ClientSecurityInitializer.of(security, codecs));
    return new ClusterClient(
        servers,
        (address, id) -> new BlockingKafkaClient(secured, codecs, address, config).async(),
        new ConnectionDiagnosis(transport, security));
  }

  /**
   * Returns a client with the same credentials and its own connections, which outlives this one.
   */
  public ClusterClient copy() {
    return new ClusterClient(bootstrapServers, connector, diagnosis);
  }

  /** Returns the live brokers and all topics that the user may describe. */
  public Metadata.Response allMetadata() {
    return fetchMetadata(null);
  }

  /** Returns the live brokers and the given topics, each of which may have an error code. */
  public Metadata.Response metadata(Collection<String> topics) {
    return fetchMetadata(topics);
  }

  /** Returns the ids of the live brokers, in ascending order. */
  public List<Integer> liveBrokers() {
    return metadata(List.of()).brokers().stream()
        .map(Metadata.Response.Broker::nodeId)
        .sorted()
        .toList();
  }

  private Metadata.Response fetchMetadata(@Nullable Collection<String> topics) {
    Metadata.Response metadata = sendToAnyBroker(MetadataCalls.topics(topics, false));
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
    responders.retainAll(used);
    for (ConnectionKey key : List.copyOf(connections.keySet())) {
      KafkaSender unused = used.contains(key.address()) ? null : connections.remove(key);
      if (unused != null) {
        unused.close();
      }
    }
  }

  /** Sends a request that any broker can serve, trying one broker after another. */
  public <T> T sendToAnyBroker(KafkaCall<?, T> call) {
    ClusterException failure = null;
    Map<HostPort, CompletableFuture<?>> probes = new HashMap<>();
    for (HostPort address :
        diagnosis != null && lastResponder == null ? race(probes) : candidates()) {
      try {
        CompletableFuture<?> probe = probes.get(address);
        if (diagnosis != null && probe != null) {
          diagnosis.await(probe, address);
        }
        CompletableFuture<T> pending = sendTo(address, call, false);
        // A controller answers some requests, but not Metadata.
        boolean first =
            lastResponder == null || (call.api() == ApiKey.METADATA && brokers.isEmpty());
        T result = diagnosis != null && first ? diagnosis.await(pending, address) : await(pending);
        lastResponder = address;
        return result;
      } catch (ClusterException e) {
        if (!e.error().isRetriable() || Thread.currentThread().isInterrupted()) {
          throw e;
        }
        // A diagnosis, which has no cause, says more than a broker that is down.
        failure =
            failure == null || (failure.getCause() != null && e.getCause() == null) ? e : failure;
      }
    }
    throw failure != null
        ? failure
        : ClusterException.unavailable(
            "The broker in this process is not running yet. Its log says what it is waiting for.");
  }

  /**
   * Returns the candidates, led by the first that responds. A frozen broker accepts connections,
   * and would otherwise cost each command a request timeout.
   *
   * @param probes gets the request to each that was tried, so that no failure is waited for twice
   */
  private Set<HostPort> race(Map<HostPort, CompletableFuture<?>> probes) {
    Set<HostPort> candidates = candidates();
    if (candidates.size() < 2) {
      return candidates;
    }
    var winner = new CompletableFuture<HostPort>();
    CompletableFuture<?> allEnded = CompletableFuture.completedFuture(null);
    for (HostPort address : candidates) {
      CompletableFuture<?> probe = sendTo(address, MetadataCalls.brokers(), false);
      probes.put(address, probe);
      // A rejected login is a response too, and is not repeated on the other brokers.
      CompletableFuture<?> ended =
          probe.handle((response, e) -> !isRetriable(e) && winner.complete(address));
      allEnded = CompletableFuture.allOf(allEnded, ended);
      await(
          CompletableFuture.anyOf(winner, ended)
              .completeOnTimeout(false, HEAD_START_MS, TimeUnit.MILLISECONDS));
      if (winner.isDone()) {
        break;
      }
    }
    await(CompletableFuture.anyOf(winner, allEnded));
    Set<HostPort> ordered = new LinkedHashSet<>();
    ordered.add(winner.getNow(candidates.iterator().next()));
    ordered.addAll(candidates);
    return ordered;
  }

  private static boolean isRetriable(@Nullable Throwable failure) {
    return failure != null
        && failure.getCause() instanceof ClusterException cause
        && cause.error().isRetriable();
  }

  /** Makes a live broker the first that {@link #sendToAnyBroker} tries. */
  public void prefer(int brokerId) {
    lastResponder = brokers.get(brokerId);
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
      throw new ClusterException(
          ErrorCode.NOT_CONTROLLER, "The cluster has no controller at the moment.");
    }
    return send(controllerId, call);
  }

  /** Sends a request to one broker and waits for the result. */
  public <T> T send(int brokerId, KafkaCall<?, T> call) {
    return await(sendAsync(brokerId, call, false));
  }

  /** Sends a request to each of several brokers in parallel, and fails unless all respond. */
  public <T> Map<Integer, T> sendToAll(
      Collection<Integer> brokerIds, IntFunction<KafkaCall<?, T>> call) {
    Map<Integer, KafkaCall<?, T>> calls = new TreeMap<>();
    brokerIds.forEach(id -> calls.put(id, call.apply(id)));
    return sendToEach(
        calls,
        false,
        failure -> {
          throw failure;
        });
  }

  /**
   * Sends one request to each of several brokers in parallel, and waits for all results.
   *
   * @param searches whether the requests search the logs, which may be in remote storage
   * @return the results by broker id, without the brokers that did not respond
   */
  public <T> Map<Integer, T> sendToEach(
      Map<Integer, ? extends KafkaCall<?, T>> calls,
      boolean searches,
      Consumer<ClusterException> onFailure) {
    Map<Integer, CompletableFuture<T>> pending = new TreeMap<>();
    calls.forEach((brokerId, call) -> pending.put(brokerId, sendAsync(brokerId, call, searches)));
    Map<Integer, T> results = new TreeMap<>();
    pending.forEach((brokerId, result) -> {
      try {
        results.put(brokerId, await(result));
      } catch (ClusterException e) {
        onFailure.accept(e);
      }
    });
    return results;
  }

  /** Sends a request to one broker. It blocks only to look up a broker that is not yet known. */
  public <T> CompletableFuture<T> sendAsync(int brokerId, KafkaCall<?, T> call, boolean searches) {
    if (!brokers.containsKey(brokerId)) {
      metadata(List.of());
    }
    HostPort address = brokers.get(brokerId);
    return address == null
        ? CompletableFuture.failedFuture(
            ClusterException.unavailable("Broker " + brokerId + " is not running."))
        : sendTo(address, call, searches);
  }

  /** Like {@link #sendAsync}, but a failed look-up of the broker fails the result too. */
  public <T> CompletableFuture<T> submit(int brokerId, KafkaCall<?, T> call, boolean searches) {
    try {
      return sendAsync(brokerId, call, searches);
    } catch (ClusterException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Returns a connection of its own to a broker that need not be live. The caller closes it. */
  public KafkaSender connect(HostPort address, int brokerId) {
    return connector.connect(address, brokerId);
  }

  /** Waits for the result of {@link #sendAsync}, which the request timeout bounds. */
  public static <T> T await(CompletableFuture<T> result) {
    try {
      return result.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ClusterException.unavailable("Castellan is shutting down.");
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    }
  }

  private <T> CompletableFuture<T> sendTo(
      HostPort address, KafkaCall<?, T> call, boolean searches) {
    KafkaSender connection =
        connections.computeIfAbsent(
            new ConnectionKey(address, searches || call.api() == ApiKey.FETCH),
            key -> connector.connect(address, idOf(address)));
    if (closed) { // By another thread, which may have missed this connection.
      connection.close();
    }
    return connection
        .send(call)
        .thenApply(result -> {
          responders.add(address);
          return result;
        })
        .exceptionallyCompose(e ->
            CompletableFuture.failedFuture(
                e.getCause() instanceof BrokerException cause
                    ? ClusterException.of(cause, address, advice(cause, address))
                    : e));
  }

  /** Points a tool's user to an address that has never worked. */
  private String advice(BrokerException failure, HostPort address) {
    if (diagnosis != null
        && responders.isEmpty()
        && failure.kind() == BrokerException.Kind.TIMED_OUT
        && failure.api() == ApiKey.API_VERSIONS) {
      return " Check that this is a broker's port, and that the broker has finished starting.";
    }
    boolean suspect =
        diagnosis != null
            && !responders.contains(address)
            && !bootstrapServers.get().contains(address)
            && failure.api() == ApiKey.API_VERSIONS;
    return suspect
        ? " The cluster advertises this address. If that broker is running, check that its advertised.listeners can be used from here."
        : "";
  }

  private int idOf(HostPort address) {
    return brokers.entrySet().stream()
        .filter(broker -> broker.getValue().equals(address))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(-1);
  }

  @Override
  public void close() {
    closed = true;
    connections.values().forEach(KafkaSender::close);
  }
}
