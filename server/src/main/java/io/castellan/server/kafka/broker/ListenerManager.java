package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.net.UnfinishedFrames;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.config.SocketLimits;
import io.castellan.server.kafka.network.AdvertisedListenerChecker;
import io.castellan.server.kafka.network.ApiHandlerRegistry;
import io.castellan.server.kafka.network.Authorizer;
import io.castellan.server.kafka.network.ClientConnectionCounts;
import io.castellan.server.kafka.network.ConnectionQuotas;
import io.castellan.server.kafka.network.KafkaListener;
import io.castellan.server.kafka.network.ListenerContext;
import io.castellan.server.kafka.network.ProduceRequestBudget;
import io.castellan.server.kafka.network.StartupGate;
import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.kafka.security.runtime.ListenerSecurityManager;
import io.castellan.server.kafka.zk.data.BrokerEndpoint;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.Listener;
import io.castellan.server.net.NetworkTransport;
import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the broker's listeners and the endpoints that it advertises for them.
 *
 * <p>Modified by one thread at a time, which may block on binding and DNS. Any thread may read or
 * close it.
 */
final class ListenerManager implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ListenerManager.class);

  /** Binds a listener to its port. */
  private interface Binder {
    KafkaListener open(Endpoint endpoint) throws IOException;
  }

  /**
   * A snapshot of the bound listeners.
   *
   * @param open the listeners, in config order
   */
  private record BoundListeners(
      ListenerSettings settings,
      Map<Endpoint, KafkaListener> open,
      List<BrokerEndpoint> advertised) {
    BoundListeners {
      open = Collections.unmodifiableMap(open);
      advertised = List.copyOf(advertised);
    }
  }

  private final BrokerConfig config;
  private final ConnectionQuotas limits;
  private final MaxConnectionsOverrideResolver overrideResolver;
  private final Binder binder;

  /** Listeners that no longer accept connections but may still have open ones. */
  private final Queue<KafkaListener> retired = new ConcurrentLinkedQueue<>();

  private volatile BoundListeners bound;
  private volatile boolean closed;

  private ListenerManager(
      BrokerConfig config,
      ConnectionQuotas limits,
      MaxConnectionsOverrideResolver overrideResolver,
      Binder binder) {
    this.config = config;
    this.limits = limits;
    this.overrideResolver = overrideResolver;
    this.binder = binder;
    this.bound = new BoundListeners(config.listeners(), Map.of(), List.of());
  }

  /** Applies dynamically changed connection limits. Callable from any thread. */
  void update(Settings settings) {
    limits.update(limits(config, SocketLimits.of(settings), overrideResolver));
  }

  private static ConnectionQuotas.Config limits(
      BrokerConfig config, SocketLimits sockets, MaxConnectionsOverrideResolver overrideResolver) {
    return new ConnectionQuotas.Config(
        sockets.maxConnections(),
        sockets.maxConnectionsPerIp(),
        overrideResolver.byAddress(sockets.maxConnectionsByHost()),
        sockets.connectionRate(),
        sockets.maxConnectionsByListener(),
        sockets.connectionRateByListener(),
        config.listeners().interBroker());
  }

  /**
   * Binds the ports in server.properties. A bind failure is not fatal yet, because dynamic config
   * in ZooKeeper may replace the listener. Connections wait until {@link #accept} is called.
   */
  static ListenerManager bind(
      BrokerConfig config,
      NetworkTransport transport,
      ApiHandlerRegistry table,
      Codecs codecs,
      ClientConnectionCounts clients,
      AdvertisedListenerChecker advertisedMonitor,
      StartupGate startupGate,
      ListenerSecurityManager security,
      Authorizer authorizer,
      ClientQuotaManager quotas) {
    SocketLimits sockets = config.sockets();
    MaxConnectionsOverrideResolver overrideResolver =
        new MaxConnectionsOverrideResolver(InetAddress::getAllByName);
    ConnectionQuotas limits =
        new ConnectionQuotas(limits(config, sockets, overrideResolver), Clock.SYSTEM);
    long directMemoryShare =
        Math.max(sockets.requestMaxBytes(), PlatformDependent.maxDirectMemory() / 4);
    ListenerContext listenerContext =
        new ListenerContext(
            limits,
            new ProduceRequestBudget(
                sockets.queuedMaxRequests(),
                sockets.queuedMaxBytes() > 0 ? sockets.queuedMaxBytes() : directMemoryShare),
            new UnfinishedFrames(directMemoryShare),
            clients,
            advertisedMonitor,
            startupGate,
            authorizer,
            quotas);
    ListenerManager listeners =
        new ListenerManager(
            config,
            limits,
            overrideResolver,
            endpoint ->
                KafkaListener.bind(
                    new KafkaListener.Config(
                        endpoint.name(),
                        address(endpoint),
                        new Listener.SocketOptions(
                            sockets.backlog(),
                            sockets.sendBufferBytes(),
                            sockets.receiveBufferBytes(),
                            true),
                        sockets.requestMaxBytes(),
                        sockets.maxIdleMs(),
                        () -> security.guard(endpoint.name())),
                    transport,
                    table,
                    codecs,
                    listenerContext));
    listeners.bindStaticListeners();
    return listeners;
  }

  private void bindStaticListeners() {
    Map<Endpoint, KafkaListener> open = new LinkedHashMap<>();
    for (Endpoint endpoint : config.listeners().listeners()) {
      try {
        open.put(endpoint, binder.open(endpoint));
      } catch (IOException e) {
        log.warn(
            "{}; the broker will shut down unless its dynamic config in ZooKeeper moves this"
                + " listener",
            e.getMessage());
      }
    }
    bound = new BoundListeners(config.listeners(), open, List.of());
  }

  private static InetSocketAddress address(Endpoint endpoint) {
    return endpoint.host().isEmpty()
        ? new InetSocketAddress(endpoint.port())
        : new InetSocketAddress(endpoint.host(), endpoint.port());
  }

  /** Starts accepting pending and new connections. Callable from any thread. */
  void accept() {
    bound.open.values().forEach(KafkaListener::accept);
  }

  /**
   * Rebinds the listeners to match the config. New ports are bound before old ones are released,
   * and their connections wait until {@link #accept} is called. Existing connections stay open.
   *
   * @return the listeners to pass to {@link #closeRemoved}, because their name was removed or their
   *     protocol changed; the name may be in use again, with other security, before they are closed
   * @throws IOException if a port cannot be bound; the message names the address, and the listeners
   *     are unchanged
   */
  List<KafkaListener> reconfigure(ListenerSettings updated) throws IOException {
    BoundListeners before = bound;
    Map<Endpoint, KafkaListener> kept = new LinkedHashMap<>(before.open);
    kept.keySet().retainAll(updated.listeners());
    kept.keySet().removeIf(endpoint -> !before.settings.keeps(endpoint.name(), updated));
    Map<Endpoint, KafkaListener> removed = new LinkedHashMap<>(before.open);
    removed.keySet().removeAll(kept.keySet());
    Map<Endpoint, KafkaListener> conflicting = new LinkedHashMap<>(removed);
    conflicting.values().removeIf(old -> !isPortNeeded(old.address().getPort(), updated, kept));
    conflicting.values().forEach(KafkaListener::stopListening);
    List<KafkaListener> opened = new ArrayList<>();
    try {
      Map<Endpoint, KafkaListener> open = new LinkedHashMap<>();
      for (Endpoint endpoint : updated.listeners()) {
        KafkaListener listener = kept.get(endpoint);
        if (listener == null) {
          listener = binder.open(endpoint);
          opened.add(listener);
        }
        open.put(endpoint, listener);
      }
      bound = new BoundListeners(updated, open, advertised(updated, open.values()));
    } catch (IOException e) {
      opened.forEach(KafkaListener::close);
      reopen(before, conflicting);
      throw e;
    }
    for (KafkaListener listener : removed.values()) {
      listener.stopListening();
      retired.add(listener);
      log.info(
          "Listener stopped accepting connections listener={} address={}",
          listener.name(),
          listener.address());
    }
    if (closed) {
      close(); // closed concurrently, so close the new listeners too
    }
    return retired.stream().filter(old -> !before.settings.keeps(old.name(), updated)).toList();
  }

  /**
   * Returns whether a new listener needs this port. It cannot be bound twice, even on another
   * interface or under another name.
   */
  private static boolean isPortNeeded(
      int port, ListenerSettings updated, Map<Endpoint, KafkaListener> kept) {
    return updated.listeners().stream()
        .anyMatch(endpoint -> endpoint.port() == port && !kept.containsKey(endpoint));
  }

  private void reopen(BoundListeners before, Map<Endpoint, KafkaListener> stopped) {
    Map<Endpoint, KafkaListener> open = new LinkedHashMap<>(before.open);
    stopped.forEach(
        (endpoint, listener) -> {
          retired.add(listener);
          try {
            KafkaListener reopened = binder.open(endpoint);
            open.put(endpoint, reopened);
            reopened.accept();
          } catch (IOException e) {
            open.remove(endpoint);
            log.error(
                "Failed to rebind listener {} after a failed reconfiguration: {}",
                endpoint.name(),
                e.getMessage());
          }
        });
    bound = new BoundListeners(before.settings, open, before.advertised);
  }

  /**
   * Closes the given listeners with their connections, and any retired listener that has no
   * connections left.
   */
  void closeRemoved(List<KafkaListener> removed) {
    List<KafkaListener> done =
        retired.stream()
            .filter(listener -> listener.hasNoConnections() || removed.contains(listener))
            .toList();
    done.forEach(KafkaListener::close);
    retired.removeAll(done);
  }

  /**
   * Checks that the ports in the config can be bound, except those that the broker already holds.
   * Callable from any thread that may block on DNS.
   *
   * @throws IOException if a port cannot be bound; the message names the address
   */
  void checkPortsAvailable(ListenerSettings updated) throws IOException {
    BoundListeners current = bound;
    for (Endpoint endpoint : updated.listeners()) {
      boolean alreadyBound =
          current.open.values().stream()
              .anyMatch(listener -> listener.address().getPort() == endpoint.port());
      if (endpoint.port() != 0 && !alreadyBound) {
        binder.open(endpoint).close();
      }
    }
  }

  private static List<BrokerEndpoint> advertised(
      ListenerSettings settings, Iterable<KafkaListener> open) throws UnknownHostException {
    List<BrokerEndpoint> endpoints = new ArrayList<>();
    for (Endpoint endpoint : settings.advertised()) {
      String host =
          endpoint.host().isEmpty()
              ? InetAddress.getLocalHost().getCanonicalHostName()
              : endpoint.host();
      endpoints.add(
          new BrokerEndpoint(
              endpoint.name(),
              settings.protocols().getOrDefault(endpoint.name(), endpoint.name()),
              host,
              endpoint.port() == 0 ? boundPort(endpoint.name(), open) : endpoint.port()));
    }
    return endpoints;
  }

  private static int boundPort(String name, Iterable<KafkaListener> open) {
    for (KafkaListener listener : open) {
      if (listener.name().equals(name)) {
        return listener.address().getPort();
      }
    }
    return 0;
  }

  /** Returns the listener config that is currently in effect. */
  ListenerSettings settings() {
    return bound.settings;
  }

  /** Returns the endpoints that the broker publishes in its registration. */
  List<BrokerEndpoint> advertised() {
    return bound.advertised;
  }

  /** Returns the bound address of the listener at the given index. */
  InetSocketAddress address(int index) {
    return List.copyOf(bound.open.values()).get(index).address();
  }

  @Override
  public void close() {
    closed = true;
    bound.open.values().forEach(KafkaListener::close);
    retired.forEach(KafkaListener::close);
  }
}
