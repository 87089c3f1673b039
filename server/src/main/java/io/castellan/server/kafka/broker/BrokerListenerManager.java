package io.castellan.server.kafka.broker;

import io.castellan.server.config.Endpoint;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.kafka.network.KafkaListener;
import io.castellan.server.kafka.zk.data.BrokerEndpoint;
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
    stopped.forEach(
        (endpoint, listener) -> {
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
    BoundListeners current = bound;
    for (Endpoint endpoint : updated.listeners()) {
      boolean alreadyBound =
          current.open.values().stream()
              .anyMatch(listener -> listener.address().getPort() == endpoint.port());
      if (endpoint.port() != 0 && !alreadyBound) {
        factory.bind(endpoint).close();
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
