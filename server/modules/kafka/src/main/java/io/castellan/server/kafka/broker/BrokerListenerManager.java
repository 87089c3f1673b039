package io.castellan.server.kafka.broker;

import io.castellan.server.config.Endpoint;
import io.castellan.server.config.ListenerSecurity;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.network.KafkaListener;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the broker's listeners and the endpoints that it advertises for them.
 *
 * <p>Modified by one thread at a time, which may block on binding and DNS. Any thread may read or
 * close it.
 */
final class BrokerListenerManager implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(BrokerListenerManager.class);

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

  private final KafkaListenerFactory factory;

  /** Listeners that no longer accept connections but may still have open ones. */
  private final Queue<KafkaListener> retired = new ConcurrentLinkedQueue<>();

  private volatile BoundListeners bound;
  private volatile boolean closed;

  /**
   * Binds the ports in server.properties. A bind failure is not fatal yet, because dynamic config
   * in ZooKeeper may replace the listener. Connections wait until {@link #accept} is called.
   */
  BrokerListenerManager(ListenerSettings settings, KafkaListenerFactory factory) {
    this.factory = factory;
    Map<Endpoint, KafkaListener> open = new LinkedHashMap<>();
    for (Endpoint endpoint : settings.listeners()) {
      try {
        open.put(endpoint, factory.bind(endpoint));
      } catch (IOException e) {
        log.warn(
            "Failed to bind listener {}: {}. Free the port or correct listeners in"
                + " server.properties. Startup will fail unless a dynamic broker config gives this"
                + " listener another address",
            endpoint.name(),
            e.getMessage());
      }
    }
    this.bound = new BoundListeners(settings, open, List.of());
  }

  /** Starts accepting pending and new connections. Callable from any thread. */
  void accept() {
    bound.open.values().forEach(KafkaListener::accept);
  }

  /**
   * Rebinds the listeners to match the config. New ports are bound before old ones are released,
   * and connections to the new ports wait until {@link #accept} is called. Existing connections
   * stay open.
   *
   * @return the old listeners that were removed or changed protocol, which the caller must pass to
   *     {@link #closeRemoved}. Until then, an old listener can share its name with a new one that
   *     has different security settings.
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
          listener = factory.bind(endpoint);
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
      // This manager was closed during the reconfiguration, so close the new listeners too.
      close();
    }
    return retired.stream().filter(old -> !before.settings.keeps(old.name(), updated)).toList();
  }

  /**
   * Returns whether a new listener needs this port. A port cannot be bound twice, even on another
   * interface or under another listener name.
   */
  private static boolean isPortNeeded(
      int port, ListenerSettings updated, Map<Endpoint, KafkaListener> kept) {
    return updated.listeners().stream()
        .anyMatch(endpoint -> endpoint.port() == port && !kept.containsKey(endpoint));
  }

  private void reopen(BoundListeners before, Map<Endpoint, KafkaListener> stopped) {
    Map<Endpoint, KafkaListener> open = new LinkedHashMap<>(before.open);
    stopped.forEach((endpoint, listener) -> {
      retired.add(listener);
      try {
        KafkaListener reopened = factory.bind(endpoint);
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
   * Closes the given listeners and their connections. Also closes any listener that stopped
   * accepting earlier and has no connections left.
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
    for (Endpoint endpoint : updated.listeners()) {
      probe(endpoint);
    }
  }

  private void probe(Endpoint endpoint) throws IOException {
    Map<Endpoint, KafkaListener> open = bound.open;
    if (!open.containsKey(endpoint)) {
      // If the broker holds the port itself, only the host is in question.
      boolean held =
          open.values().stream()
              .anyMatch(listener -> listener.address().getPort() == endpoint.port());
      factory.bind(held ? new Endpoint(endpoint.name(), endpoint.host(), 0) : endpoint).close();
    }
  }

  /**
   * Binds the listeners at startup. A dynamic address that cannot be bound gives way to the one in
   * server.properties, if that has the same protocol. Other listeners without one stay closed.
   *
   * @throws IOException if a static address or the inter-broker listener cannot be bound
   */
  void start(ListenerSettings wanted) throws IOException {
    ListenerSettings file = bound.settings;
    List<Endpoint> listeners = new ArrayList<>(wanted.listeners());
    List<Endpoint> advertised = new ArrayList<>(wanted.advertised());
    Map<String, ListenerSecurity> security = new HashMap<>(wanted.security());
    for (Endpoint endpoint : wanted.listeners()) {
      String name = endpoint.name();
      try {
        probe(endpoint);
      } catch (IOException e) {
        Endpoint substitute = file.keeps(name, wanted) ? substitute(endpoint, file, wanted) : null;
        if (file.listeners().contains(endpoint)
            || (substitute == null && wanted.isInternal(name))) {
          throw e;
        }
        log.error(
            "Listener {} {}, because its dynamic address is unusable: {}, or correct listeners with castellan config",
            name,
            substitute == null ? "stays closed" : "uses " + substitute,
            e.getMessage());
        if (substitute == null) {
          security.remove(name);
        } else {
          listeners.set(listeners.indexOf(endpoint), substitute);
          Endpoint fromFile =
              Objects.requireNonNullElse(named(name, file.advertised()), substitute);
          boolean sameHost = substitute.host().equals(endpoint.host());
          advertised.replaceAll(old ->
              old.name().equals(name)
                  ? new Endpoint(name, sameHost ? old.host() : fromFile.host(), fromFile.port())
                  : old);
        }
      }
    }
    reconfigure(
        new ListenerSettings(
                listeners,
                advertised,
                wanted.protocols(),
                security,
                wanted.interBroker(),
                wanted.control())
            .withSecurity(security));
  }

  /** Returns the static address of a listener, or null if it cannot be bound either. */
  private @Nullable Endpoint substitute(
      Endpoint dynamic, ListenerSettings file, ListenerSettings wanted) {
    Endpoint fromFile = Objects.requireNonNull(named(dynamic.name(), file.listeners()));
    int port = fromFile.port();
    if (port != 0
        && wanted.listeners().stream()
            .anyMatch(other -> other.port() == port && !other.equals(dynamic))) {
      return null;
    }
    // The dynamic host may be what keeps the listener off other networks, so all interfaces are
    // the last resort, and only for a listener that the broker cannot run without.
    boolean allInterfaces = List.of("", "0.0.0.0", "::").contains(fromFile.host());
    List<Endpoint> candidates = new ArrayList<>();
    if (allInterfaces) {
      candidates.add(new Endpoint(dynamic.name(), dynamic.host(), port));
    }
    if (!allInterfaces || wanted.isInternal(dynamic.name())) {
      candidates.add(fromFile);
    }
    for (Endpoint candidate : candidates) {
      try {
        probe(candidate);
        return candidate;
      } catch (IOException e) {
        log.debug("Cannot bind a substitute address either: {}", e.getMessage());
      }
    }
    return null;
  }

  private static @Nullable Endpoint named(String name, List<Endpoint> endpoints) {
    return endpoints.stream()
        .filter(endpoint -> endpoint.name().equals(name))
        .findAny()
        .orElse(null);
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
