package io.castellan.server.kafka.broker;

import static io.castellan.server.kafka.common.FutureAwaiter.await;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConnectionTimeouts;
import io.castellan.server.config.Settings;
import io.castellan.server.config.SocketLimits;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.logcluster.BrokerLogCluster;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.network.AdvertisedListenerChecker;
import io.castellan.server.kafka.network.Authorizer;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.ListenerContext;
import io.castellan.server.kafka.network.PartialFrameCounter;
import io.castellan.server.kafka.network.PrivateTopicGuard;
import io.castellan.server.kafka.network.ProduceMemoryLimiter;
import io.castellan.server.kafka.network.SocketServerMetrics;
import io.castellan.server.kafka.network.StartupGate;
import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.kafka.quota.ClientQuotaMetrics;
import io.castellan.server.kafka.security.runtime.ListenerSecurityManager;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.SharedPort;
import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The broker's network layer: event loops, listeners, client quotas and connections to other
 * brokers.
 *
 * <p>The ports are bound early in startup, so that clients wait instead of being refused.
 * Connections are read only after {@link #accept} is called. Client requests are handled only after
 * {@link #open} is called.
 */
final class BrokerNetworkLayer implements AutoCloseable {
  private final boolean hasKafkaPort;
  private final KafkaApiHandlerRegistry apiTable = new KafkaApiHandlerRegistry();
  private final AdvertisedListenerChecker advertisedChecker = new AdvertisedListenerChecker();
  private final StartupGate startupGate = new StartupGate();
  private final String interBrokerListener;
  private final ConnectionTimeouts timeouts;
  private final NettyTransport eventLoops;
  private final NettyTransport transport;
  private final Codecs codecs;
  private final ListenerSecurityManager listenerSecurity;
  private final ClientQuotaManager quotas;
  private final DynamicConnectionQuotas connectionQuotas;
  private final ListenerContext context;
  private final BrokerListenerManager listeners;

  BrokerNetworkLayer(
      BrokerConfig config,
      NettyTransport eventLoops,
      Codecs codecs,
      BrokerAuthManager security,
      @Nullable SharedPort sharedPort,
      Clock clock)
      throws IOException {
    this.hasKafkaPort = sharedPort == null;
    this.interBrokerListener = config.listeners().interBroker();
    this.timeouts = ConnectionTimeouts.ofBroker(config.settings());
    this.eventLoops = eventLoops;
    this.codecs = codecs;
    this.listenerSecurity = security.listenerSecurity();
    this.transport =
        eventLoops.withSecurity(
            sharedPort == null
                ? listenerSecurity.interBrokerSecurity(interBrokerListener)
                : sharedPort.connecting());
    this.quotas = ClientQuotaLoader.create(config.clients(), clock);
    this.connectionQuotas = new DynamicConnectionQuotas(config, eventLoops.eventLoops());
    this.context =
        listenerContext(
            config.sockets(), new PrivateTopicGuard(security.authorizer(), interBrokerListener));
    this.listeners =
        new BrokerListenerManager(
            config.listeners(),
            new KafkaListenerFactory(
                config.sockets(),
                transport,
                apiTable,
                codecs,
                listenerSecurity,
                context,
                sharedPort));
  }

  private ListenerContext listenerContext(SocketLimits sockets, Authorizer authorizer) {
    long directMemory = PlatformDependent.maxDirectMemory();
    return new ListenerContext(
        connectionQuotas.quotas(),
        new ProduceMemoryLimiter(
            sockets.queuedMaxRequests(),
            sockets.queuedMaxBytes() > 0 ? sockets.queuedMaxBytes() : directMemory / 4),
        PartialFrameCounter.newLimit(sockets.requestMaxBytes(), directMemory),
        new SocketServerMetrics(),
        advertisedChecker,
        startupGate,
        authorizer,
        quotas);
  }

  KafkaApiHandlerRegistry apiTable() {
    return apiTable;
  }

  /**
   * Tells the limiter of queued Produce requests how many lanes are blocked by a stalled disk; see
   * {@link ProduceMemoryLimiter#onStalledLanesChanged}.
   */
  void onStalledLanesChanged(int stalledLanes) {
    context.produceLimiter().onStalledLanesChanged(stalledLanes);
  }

  /** Applies a change of the number of network threads. */
  void onConfigChanged(Settings effective) {
    eventLoops.limitEventLoops(SocketLimits.eventLoops(effective));
  }

  ClientQuotaManager quotas() {
    return quotas;
  }

  DynamicConnectionQuotas connectionQuotas() {
    return connectionQuotas;
  }

  BrokerListenerManager listeners() {
    return listeners;
  }

  NettyTransport transport() {
    return transport;
  }

  BrokerLogCluster.Network forLogCluster() {
    return new BrokerLogCluster.Network(
        transport, codecs, apiTable, context.authorizer(), hasKafkaPort);
  }

  InterBrokerTransport interBroker() {
    return new InterBrokerTransport(transport, codecs, interBrokerListener, timeouts);
  }

  /**
   * Returns the factory for connections between the controller and brokers, which may use a
   * dedicated control plane listener.
   */
  InterBrokerClientFactory controlPlane() {
    return new InterBrokerClientFactory(
        listener ->
            listener.equals(interBrokerListener)
                ? transport
                : eventLoops.withSecurity(listenerSecurity.interBrokerSecurity(listener)),
        codecs);
  }

  /**
   * Applies the listener config that is stored for this broker.
   *
   * @return the reconfigurer that applies later changes of the listener config
   */
  BrokerListenerReconfigurer applyDynamicConfig(BrokerLifecycle lifecycle, Lane maintenanceLane)
      throws Exception {
    listeners.start(
        listenerSecurity.initialize(
            await(
                listenerSecurity.readDynamicConfig(
                    lifecycle.metadataCache().brokerId(), lifecycle.store().configs()))));
    return new BrokerListenerReconfigurer(
        listenerSecurity, listeners, lifecycle, advertisedChecker, maintenanceLane);
  }

  /** See {@link StartupGate#setRefusing}. */
  void refuseClients(boolean refusing) {
    startupGate.setRefusing(refusing);
  }

  /** Starts to accept connections, so that the controller can reach this broker. */
  void accept() {
    listeners.accept();
  }

  /**
   * Starts to serve clients. The advertised host names are resolved in the background on {@code
   * maintenanceLane}, because DNS may be slow.
   */
  void open(Lane maintenanceLane) {
    for (BrokerEndpoint endpoint : listeners.advertised()) {
      maintenanceLane.execute(() ->
          advertisedChecker.onAdvertised(endpoint.listener(), endpoint.host(), endpoint.port()));
    }
    startupGate.open();
  }

  /**
   * Declares the request, connection, quota and idle time metrics.
   *
   * @param startNanos the {@link System#nanoTime} before the event loops started
   */
  void declareMetrics(MetricRegistry registry, long startNanos) {
    apiTable.declareMetrics(registry);
    context.declareMetrics(registry, "Broker", eventLoops, startNanos);
    ClientQuotaMetrics.declare(registry, quotas);
  }

  /** Closes the listeners and their connections. The event loops keep running. */
  @Override
  public void close() {
    listeners.close();
  }
}
