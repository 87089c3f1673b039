package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.net.UnfinishedFrames;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.config.SocketLimits;
import io.castellan.server.kafka.AdvertisedWatch;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.Authorizer;
import io.castellan.server.kafka.ClientCensus;
import io.castellan.server.kafka.ConnectionLimits;
import io.castellan.server.kafka.KafkaListener;
import io.castellan.server.kafka.Opening;
import io.castellan.server.kafka.Reception;
import io.castellan.server.kafka.RequestBudget;
import io.castellan.server.kafka.quota.ClientQuotas;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.Listener;
import io.castellan.server.net.Transport;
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
final class Listeners implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Listeners.class);

  /** Binds a listener to its port. */
  private interface Opener {
    KafkaListener open(Endpoint endpoint) throws IOException;
  }

  /**
   * A snapshot of the bound listeners.
   *
   * @param open the listeners, in config order
   */
  private record Places(
      ListenerSettings settings,
      Map<Endpoint, KafkaListener> open,
      List<BrokerEndpoint> advertised) {
    Places {
      open = Collections.unmodifiableMap(open);
      advertised = List.copyOf(advertised);
    }
  }

  private final BrokerConfig config;
  private final ConnectionLimits limits;
  private final HostLimits hosts;
  private final Opener opener;

  /** Listeners that no longer accept connections but may still have open ones. */
  private final Queue<KafkaListener> left = new ConcurrentLinkedQueue<>();

  private volatile Places places;
  private volatile boolean closed;

  private Listeners(BrokerConfig config, ConnectionLimits limits, HostLimits hosts, Opener opener) {
    this.config = config;
    this.limits = limits;
    this.hosts = hosts;
    this.opener = opener;
    this.places = new Places(config.listeners(), Map.of(), List.of());
  }

  /** Applies dynamically changed connection limits. Callable from any thread. */
  void update(Settings settings) {
    limits.update(limits(config, SocketLimits.of(settings), hosts));
  }

  private static ConnectionLimits.Settings limits(
      BrokerConfig config, SocketLimits sockets, HostLimits hosts) {
    return new ConnectionLimits.Settings(
        sockets.maxConnections(),
        sockets.maxConnectionsPerIp(),
        hosts.byAddress(sockets.maxConnectionsByHost()),
        sockets.connectionRate(),
        sockets.maxConnectionsByListener(),
        sockets.connectionRateByListener(),
        config.listeners().interBroker());
  }

  /**
   * Binds the ports in server.properties. A bind failure is not fatal yet, because dynamic config
   * in ZooKeeper may replace the listener. Connections wait until {@link #accept} is called.
   */
  static Listeners bind(
      BrokerConfig config,
      Transport transport,
      ApiTable table,
      Codecs codecs,
      ClientCensus clients,
      AdvertisedWatch watch,
      Opening opening,
      CurrentSecurity security,
      Authorizer authorizer,
      ClientQuotas quotas) {
    SocketLimits sockets = config.sockets();
    HostLimits hosts = new HostLimits(InetAddress::getAllByName);
    ConnectionLimits limits = new ConnectionLimits(limits(config, sockets, hosts), Clock.SYSTEM);
    long share = Math.max(sockets.requestMaxBytes(), PlatformDependent.maxDirectMemory() / 4);
    Reception reception =
        new Reception(
            limits,
            new RequestBudget(
                sockets.queuedMaxRequests(),
                sockets.queuedMaxBytes() > 0 ? sockets.queuedMaxBytes() : share),
            new UnfinishedFrames(share),
            clients,
            watch,
            opening,
            authorizer,
            quotas);
    Listeners listeners =
        new Listeners(
            config,
            limits,
            hosts,
            endpoint ->
                KafkaListener.bind(
                    new KafkaListener.Settings(
                        endpoint.name(),
                        address(endpoint),
                        new Listener.Settings(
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
                    reception));
    listeners.openThoseOfTheFile();
    return listeners;
  }

  private void openThoseOfTheFile() {
    Map<Endpoint, KafkaListener> open = new LinkedHashMap<>();
    for (Endpoint endpoint : config.listeners().listeners()) {
      try {
        open.put(endpoint, opener.open(endpoint));
      } catch (IOException e) {
        log.warn(
            "{}; the broker will shut down unless its dynamic config in ZooKeeper moves this"
                + " listener",
            e.getMessage());
      }
    }
    places = new Places(config.listeners(), open, List.of());
  }

  private static InetSocketAddress address(Endpoint endpoint) {
    return endpoint.host().isEmpty()
        ? new InetSocketAddress(endpoint.port())
        : new InetSocketAddress(endpoint.host(), endpoint.port());
  }

  /** Starts accepting pending and new connections. Callable from any thread. */
  void accept() {
    places.open.values().forEach(KafkaListener::accept);
  }

  /**
   * Rebinds the listeners to match the config. New ports are bound before old ones are released,
   * and their connections wait until {@link #accept} is called. Existing connections stay open.
   *
   * @return the listeners to pass to {@link #end}, because their name was removed or their protocol
   *     changed; the name may be in use again, with other security, before they are closed
   * @throws IOException if a port cannot be bound; the message names the address, and the listeners
   *     are unchanged
   */
  List<KafkaListener> change(ListenerSettings then) throws IOException {
    Places before = places;
    Map<Endpoint, KafkaListener> stay = new LinkedHashMap<>(before.open);
    stay.keySet().retainAll(then.listeners());
    stay.keySet().removeIf(endpoint -> !before.settings.keeps(endpoint.name(), then));
    Map<Endpoint, KafkaListener> gone = new LinkedHashMap<>(before.open);
    gone.keySet().removeAll(stay.keySet());
    Map<Endpoint, KafkaListener> inTheWay = new LinkedHashMap<>(gone);
    inTheWay.values().removeIf(old -> !isWanted(old.address().getPort(), then, stay));
    inTheWay.values().forEach(KafkaListener::stopListening);
    List<KafkaListener> opened = new ArrayList<>();
    try {
      Map<Endpoint, KafkaListener> open = new LinkedHashMap<>();
      for (Endpoint endpoint : then.listeners()) {
        KafkaListener listener = stay.get(endpoint);
        if (listener == null) {
          listener = opener.open(endpoint);
          opened.add(listener);
        }
        open.put(endpoint, listener);
      }
      places = new Places(then, open, advertised(then, open.values()));
    } catch (IOException e) {
      opened.forEach(KafkaListener::close);
      reopen(before, inTheWay);
      throw e;
    }
    for (KafkaListener listener : gone.values()) {
      listener.stopListening();
      left.add(listener);
      log.info(
          "Listener stopped accepting connections listener={} address={}",
          listener.name(),
          listener.address());
    }
    if (closed) {
      close(); // closed concurrently, so close the new listeners too
    }
    return left.stream().filter(old -> !before.settings.keeps(old.name(), then)).toList();
  }

  /**
   * Returns whether a new listener needs this port. It cannot be bound twice, even on another
   * interface or under another name.
   */
  private static boolean isWanted(
      int port, ListenerSettings then, Map<Endpoint, KafkaListener> stay) {
    return then.listeners().stream()
        .anyMatch(endpoint -> endpoint.port() == port && !stay.containsKey(endpoint));
  }

  private void reopen(Places before, Map<Endpoint, KafkaListener> stopped) {
    Map<Endpoint, KafkaListener> open = new LinkedHashMap<>(before.open);
    stopped.forEach(
        (endpoint, listener) -> {
          left.add(listener);
          try {
            KafkaListener again = opener.open(endpoint);
            open.put(endpoint, again);
            again.accept();
          } catch (IOException e) {
            open.remove(endpoint);
            log.error(
                "Failed to rebind listener {} after a failed reconfiguration: {}",
                endpoint.name(),
                e.getMessage());
          }
        });
    places = new Places(before.settings, open, before.advertised);
  }

  /**
   * Closes the given listeners with their connections, and any retired listener that has no
   * connections left.
   */
  void end(List<KafkaListener> removed) {
    List<KafkaListener> done =
        left.stream()
            .filter(listener -> listener.isDeserted() || removed.contains(listener))
            .toList();
    done.forEach(KafkaListener::close);
    left.removeAll(done);
  }

  /**
   * Checks that the ports in the config can be bound, except those that the broker already holds.
   * Callable from any thread that may block on DNS.
   *
   * @throws IOException if a port cannot be bound; the message names the address
   */
  void tryOut(ListenerSettings then) throws IOException {
    Places now = places;
    for (Endpoint endpoint : then.listeners()) {
      boolean isOurs =
          now.open.values().stream()
              .anyMatch(listener -> listener.address().getPort() == endpoint.port());
      if (endpoint.port() != 0 && !isOurs) {
        opener.open(endpoint).close();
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
    return places.settings;
  }

  /** Returns the endpoints that the broker publishes in its registration. */
  List<BrokerEndpoint> advertised() {
    return places.advertised;
  }

  /** Returns the bound address of the listener at the given index. */
  InetSocketAddress address(int index) {
    return List.copyOf(places.open.values()).get(index).address();
  }

  @Override
  public void close() {
    closed = true;
    places.open.values().forEach(KafkaListener::close);
    left.forEach(KafkaListener::close);
  }
}
