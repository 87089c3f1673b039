package io.castellan.server.kafka.kraft;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.kafka.protocol.message.AlterPartition;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.BrokerHeartbeat;
import io.castellan.kafka.protocol.message.DescribeCluster;
import io.castellan.kafka.protocol.message.Envelope;
import io.castellan.kafka.protocol.message.Fetch;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.Principal;
import io.castellan.server.config.AuthorizerSettings;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.DelegationTokenSettings;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.config.SocketLimits;
import io.castellan.server.config.TieredStorageSettings;
import io.castellan.server.kafka.broker.AdminApis;
import io.castellan.server.kafka.broker.ClientQuotaLoader;
import io.castellan.server.kafka.broker.DelegationTokenManager;
import io.castellan.server.kafka.handler.controller.AllocateProducerIdsHandler;
import io.castellan.server.kafka.handler.controller.AlterPartitionHandler;
import io.castellan.server.kafka.handler.metadata.ApiVersionsHandler;
import io.castellan.server.kafka.kraft.broker.ForwardedApi;
import io.castellan.server.kafka.kraft.controller.QuorumController;
import io.castellan.server.kafka.kraft.image.KraftFeatures;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import io.castellan.server.kafka.network.Authorizer;
import io.castellan.server.kafka.network.EnvelopeHandler;
import io.castellan.server.kafka.network.InboundConnections;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.KafkaListener;
import io.castellan.server.kafka.network.ListenerContext;
import io.castellan.server.kafka.network.PartialFrameCounter;
import io.castellan.server.kafka.network.PrivateTopicGuard;
import io.castellan.server.kafka.network.ProduceMemoryLimiter;
import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.kafka.raft.RaftClient;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.security.runtime.AclAuthorizer;
import io.castellan.server.kafka.store.UnsupportedTopics;
import io.castellan.server.lane.Lane;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.NettyTransport;
import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The controller listeners, and the table of the APIs that they serve. */
final class ControllerServer implements AutoCloseable {
  private final BrokerConfig config;
  private final KraftSettings settings;
  private final QuorumController controller;
  private final Codecs codecs;
  private final KafkaApiHandlerRegistry registry = new KafkaApiHandlerRegistry();
  private final Authorizer authorizer;
  private final List<KafkaListener> listeners = new ArrayList<>();
  private final Closer resources = new Closer();
  private @Nullable ListenerContext bound;

  ControllerServer(
      BrokerConfig config, QuorumController controller, Codecs codecs, BooleanSupplier caughtUp) {
    this.config = config;
    this.settings = requireNonNull(config.kraft());
    this.controller = controller;
    this.codecs = codecs;
    AclAuthorizer acls =
        config.authorizer() == null ? null : new AclAuthorizer(config.authorizer(), caughtUp);
    if (acls != null) {
      KafkaAclSnapshot unknown = untilLoaded(requireNonNull(config.authorizer()));
      acls.setAclSource(
          () -> controller.image().offset() < 0 ? unknown : controller.acls().snapshot());
    }
    this.authorizer = acls == null ? Authorizer.ALLOW_ALL : acls;
  }

  /**
   * Returns the ACLs of a controller that has no log yet, and so cannot know that the cluster has
   * none. Only super users get in, and nodes that have no way to authenticate.
   */
  private static KafkaAclSnapshot untilLoaded(AuthorizerSettings authorizer) {
    KafkaAclEntry anonymous =
        new KafkaAclEntry(
            Principal.ANONYMOUS.toString(),
            "*",
            KafkaAclOperation.ALL,
            authorizer.allowsWithoutRules());
    return KafkaAclSnapshot.of(
        Map.of(
            new ResourcePattern(ResourceType.CLUSTER, ResourceType.CLUSTER_NAME, false),
            Set.of(anonymous)));
  }

  KafkaApiHandlerRegistry registry() {
    return registry;
  }

  /** Returns what the listeners share. Call after {@link #bind}. */
  ListenerContext context() {
    return requireNonNull(bound);
  }

  /** Fills the table. Admin requests have the handlers that a broker has in ZooKeeper mode. */
  @SuppressWarnings("ReferenceEquality") // An image shares what has not changed.
  void serve(
      RaftClient raft, Supplier<FinalizedFeatures> features, BrokerProbes probes, Lane lane) {
    raft.serve(registry);
    controller.serve(registry);
    registry.observe(
        BrokerHeartbeat.Request.class,
        (context, request) -> probes.onRequest(context, request.brokerId()));
    registry.observe(
        Fetch.Request.class,
        (context, request) -> probes.onRequest(context, InboundConnections.senderOf(request)));
    MetadataCache cache = controller.cache();
    AdminApis admin = new AdminApis(registry, config, cache);
    admin.serveTopics(controller.topics(), controller);
    admin.serveConfigs(
        controller.configs(),
        new UnsupportedTopics(TieredStorageSettings.reasonOff(config.settings())),
        null);
    DelegationTokenManager tokens =
        new DelegationTokenManager(DelegationTokenSettings.of(config.settings()), lane.clock());
    var _ = tokens.start(cache, controller.tokens(), lane);
    admin.serveSecurity(
        controller.configs(), controller.acls(), tokens.operations(cache, controller.tokens()));
    registry.register(AlterPartition.Request.class, new AlterPartitionHandler(cache, controller));
    registry.register(
        AllocateProducerIds.Request.class, new AllocateProducerIdsHandler(controller));
    registry.register(
        DescribeCluster.Request.class,
        new DescribeControllersHandler(settings.clusterId(), controller::image, raft));
    registry.register(
        ApiVersions.Request.class,
        new ApiVersionsHandler(
            registry, settings.nodeId(), settings.clusterId(), features, KraftFeatures.SUPPORTED));

    // Quotas are for the clients behind Envelopes. They must never hold up the quorum's own
    // traffic.
    ClientQuotaManager quotas = ClientQuotaLoader.create(config.clients(), lane.clock());
    cache.addImageListener((before, after) -> {
      if (before.userConfigs() != after.userConfigs()
          || before.entityConfigs() != after.entityConfigs()
          || before.controllerId() != after.controllerId()) {
        quotas.update(ClientQuotaLoader.quotaSnapshot(after));
      }
    });
    registry.register(
        Envelope.Request.class,
        new EnvelopeHandler(
            registry,
            ForwardedApi.keys(),
            controller::activeEpoch,
            ListenerContext.unlimited().with(new PrivateTopicGuard(authorizer, ""), quotas),
            codecs));
  }

  /**
   * Binds the listeners, whose connections wait until {@link #accept}.
   *
   * @return the advertised endpoints, with the bound port where the config has port 0
   */
  Map<String, HostPort> bind(NettyTransport transport, ControllerListenerConfig current)
      throws IOException {
    SocketLimits sockets = config.sockets();
    ListenerContext context =
        ListenerContext.of(
                current.quotas(),
                ProduceMemoryLimiter.unbounded(),
                PartialFrameCounter.newLimit(
                    sockets.requestMaxBytes(), PlatformDependent.maxDirectMemory()))
            .with(authorizer, ClientQuotaManager.none());
    bound = context;
    Map<String, HostPort> advertised = new LinkedHashMap<>(settings.advertisedEndpoints());
    for (Endpoint endpoint : settings.listeners().bound()) {
      KafkaListener listener =
          resources.add(
              KafkaListener.bind(
                  KafkaListener.Config.of(
                      endpoint, sockets, () -> current.accepting(endpoint.name()), null),
                  transport,
                  registry,
                  codecs,
                  context));
      listeners.add(listener);
      advertised.computeIfPresent(
          endpoint.name(),
          (name, address) ->
              address.port() == 0
                  ? new HostPort(address.host(), listener.address().getPort())
                  : address);
    }
    return advertised;
  }

  void accept() {
    listeners.forEach(KafkaListener::accept);
  }

  @Override
  public void close() {
    resources.close();
  }
}
