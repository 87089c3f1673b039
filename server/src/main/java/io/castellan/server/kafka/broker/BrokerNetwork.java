package io.castellan.server.kafka.broker;

import static io.castellan.server.kafka.broker.BlockingCalls.await;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.AdvertisedWatch;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.ClientCensus;
import io.castellan.server.kafka.Opening;
import io.castellan.server.kafka.controller.ClusterMember;
import io.castellan.server.kafka.interbroker.BrokerLinks;
import io.castellan.server.kafka.quota.ClientQuotas;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.Transport;
import java.io.IOException;

/**
 * The broker's network layer: event loops, listeners, client quotas and connections to other
 * brokers. The ports are bound at once, so that early clients wait instead of being refused, but
 * nothing is read until {@link #accept}, and client requests are held until {@link #open}.
 */
final class BrokerNetwork implements AutoCloseable {
  private final ApiTable apiTable = new ApiTable();
  private final ClientCensus clients = new ClientCensus();
  private final AdvertisedWatch advertisedWatch = new AdvertisedWatch();
  private final Opening startupGate = new Opening();
  private final String interBrokerListener;
  private final Transport eventLoops;
  private final Transport transport;
  private final Codecs codecs;
  private final CurrentSecurity listenerSecurity;
  private final ClientQuotas quotas;
  private final Listeners listeners;

  BrokerNetwork(
      BrokerConfig config,
      Transport eventLoops,
      Codecs codecs,
      BrokerSecurity security,
      Clock clock)
      throws IOException {
    this.interBrokerListener = config.listeners().interBroker();
    this.eventLoops = eventLoops;
    this.codecs = codecs;
    this.listenerSecurity = security.listenerSecurity();
    this.transport = eventLoops.securedBy(listenerSecurity.links(interBrokerListener));
    this.quotas = Quotas.of(config.clients(), clock);
    this.listeners =
        Listeners.bind(
            config,
            transport,
            apiTable,
            codecs,
            clients,
            advertisedWatch,
            startupGate,
            listenerSecurity,
            security.authorizer(),
            quotas);
  }

  ApiTable apiTable() {
    return apiTable;
  }

  ClientCensus clients() {
    return clients;
  }

  ClientQuotas quotas() {
    return quotas;
  }

  Listeners listeners() {
    return listeners;
  }

  Transport transport() {
    return transport;
  }

  InterBrokerTransport interBroker() {
    return new InterBrokerTransport(transport, codecs, interBrokerListener);
  }

  /** Returns the connections between controller and brokers, which may use their own listener. */
  BrokerLinks controlPlane() {
    return new BrokerLinks(
        listener ->
            listener.equals(interBrokerListener)
                ? transport
                : eventLoops.securedBy(listenerSecurity.links(listener)),
        codecs);
  }

  /**
   * Applies the listener config that is stored in ZooKeeper for this broker.
   *
   * @return the object that applies later changes to it
   */
  ListenerChanges applyDynamicConfig(ClusterMember lifecycle, Lane maintenanceLane)
      throws Exception {
    listeners.change(
        listenerSecurity.begin(
            await(
                listenerSecurity.stored(
                    lifecycle.metadataCache().brokerId(), lifecycle.zkStores().entityAdmin()))));
    return new ListenerChanges(
        listenerSecurity, listeners, lifecycle, advertisedWatch, maintenanceLane);
  }

  /** Starts to accept connections, so that the controller can reach this broker. */
  void accept() {
    listeners.accept();
  }

  /**
   * Starts to serve clients. The advertised host names are resolved on {@code maintenanceLane}
   * meanwhile, because DNS may be slow.
   */
  void open(Lane maintenanceLane) {
    for (BrokerEndpoint endpoint : listeners.advertised()) {
      maintenanceLane.execute(
          () ->
              advertisedWatch.onAdvertised(endpoint.listener(), endpoint.host(), endpoint.port()));
    }
    startupGate.open();
  }

  /** Closes the listeners and their connections. The event loops keep running. */
  @Override
  public void close() {
    listeners.close();
  }
}
