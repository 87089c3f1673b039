package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.message.AlterClientQuotas;
import io.castellan.kafka.protocol.message.AlterConfigs;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials;
import io.castellan.kafka.protocol.message.CreateAcls;
import io.castellan.kafka.protocol.message.CreateDelegationToken;
import io.castellan.kafka.protocol.message.CreatePartitions;
import io.castellan.kafka.protocol.message.CreateTopics;
import io.castellan.kafka.protocol.message.DeleteAcls;
import io.castellan.kafka.protocol.message.DeleteTopics;
import io.castellan.kafka.protocol.message.DescribeAcls;
import io.castellan.kafka.protocol.message.DescribeClientQuotas;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.DescribeDelegationToken;
import io.castellan.kafka.protocol.message.DescribeUserScramCredentials;
import io.castellan.kafka.protocol.message.ElectLeaders;
import io.castellan.kafka.protocol.message.ExpireDelegationToken;
import io.castellan.kafka.protocol.message.IncrementalAlterConfigs;
import io.castellan.kafka.protocol.message.ListPartitionReassignments;
import io.castellan.kafka.protocol.message.RenewDelegationToken;
import io.castellan.kafka.protocol.message.SaslAuthenticate;
import io.castellan.kafka.protocol.message.SaslHandshake;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.health.PeerReports;
import io.castellan.server.kafka.handler.admin.AlterPartitionReassignmentsHandler;
import io.castellan.server.kafka.handler.admin.CreatePartitionsHandler;
import io.castellan.server.kafka.handler.admin.CreateTopicsHandler;
import io.castellan.server.kafka.handler.admin.DeleteTopicsHandler;
import io.castellan.server.kafka.handler.admin.ElectLeadersHandler;
import io.castellan.server.kafka.handler.admin.ListPartitionReassignmentsHandler;
import io.castellan.server.kafka.handler.config.AlterClientQuotasHandler;
import io.castellan.server.kafka.handler.config.AlterConfigsHandler;
import io.castellan.server.kafka.handler.config.ConfigRepair;
import io.castellan.server.kafka.handler.config.DescribeClientQuotasHandler;
import io.castellan.server.kafka.handler.config.DescribeConfigsHandler;
import io.castellan.server.kafka.handler.config.IncrementalAlterConfigsHandler;
import io.castellan.server.kafka.handler.config.ListenerConfigValidator;
import io.castellan.server.kafka.handler.config.PeerReportHandler;
import io.castellan.server.kafka.handler.security.AlterUserScramCredentialsHandler;
import io.castellan.server.kafka.handler.security.CreateAclsHandler;
import io.castellan.server.kafka.handler.security.CreateDelegationTokenHandler;
import io.castellan.server.kafka.handler.security.DelegationTokenService;
import io.castellan.server.kafka.handler.security.DeleteAclsHandler;
import io.castellan.server.kafka.handler.security.DescribeAclsHandler;
import io.castellan.server.kafka.handler.security.DescribeDelegationTokenHandler;
import io.castellan.server.kafka.handler.security.DescribeUserScramCredentialsHandler;
import io.castellan.server.kafka.handler.security.ExpireDelegationTokenHandler;
import io.castellan.server.kafka.handler.security.RenewDelegationTokenHandler;
import io.castellan.server.kafka.handler.security.SaslAuthenticateHandler;
import io.castellan.server.kafka.handler.security.SaslHandshakeHandler;
import io.castellan.server.kafka.membership.ControllerAccess;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.store.AclStore;
import io.castellan.server.kafka.store.ConfigStore;
import io.castellan.server.kafka.store.TopicStore;
import io.castellan.server.kafka.store.UnsupportedTopics;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The admin APIs whose handlers are the same on a broker and on a KRaft controller. */
public record AdminApis(
    KafkaApiHandlerRegistry registry, BrokerConfig config, MetadataCache cache) {
  /** Registers the APIs that change topics and their partitions. */
  public void serveTopics(TopicStore topics, ControllerAccess controller) {
    registry.register(CreateTopics.Request.class, new CreateTopicsHandler(cache, topics, config));
    registry.register(
        DeleteTopics.Request.class,
        new DeleteTopicsHandler(cache, topics, config.topicCreation().deletable()));
    registry.register(CreatePartitions.Request.class, new CreatePartitionsHandler(cache, topics));
    registry.register(ElectLeaders.Request.class, new ElectLeadersHandler(controller, cache));
    registry.register(
        AlterPartitionReassignments.Request.class,
        new AlterPartitionReassignmentsHandler(controller));
    registry.register(
        ListPartitionReassignments.Request.class,
        new ListPartitionReassignmentsHandler(controller));
  }

  /**
   * Registers the APIs that read and change configs, and starts the repair of stored ones.
   *
   * @param listeners null on a KRaft controller, which leaves a broker's config to that broker to
   *     validate
   */
  public void serveConfigs(
      ConfigStore configs,
      UnsupportedTopics unsupported,
      @Nullable ListenerConfigValidator listeners) {
    registry.register(DescribeConfigs.Request.class, new DescribeConfigsHandler(cache, config));
    registry.register(
        AlterConfigs.Request.class,
        new AlterConfigsHandler(cache, configs, unsupported, config, listeners));
    registry.register(
        IncrementalAlterConfigs.Request.class,
        new IncrementalAlterConfigsHandler(cache, configs, unsupported, config, listeners));
    new ConfigRepair(cache, configs, listeners == null ? null : config).start();
  }

  /** Adds the health reports, by their keys, to the DescribeConfigs of {@link #serveConfigs}. */
  public void serveReports(Map<String, Supplier<CompletableFuture<PeerReports>>> sources) {
    registry.replace(
        DescribeConfigs.Request.class,
        new PeerReportHandler(new DescribeConfigsHandler(cache, config), sources));
  }

  /** Registers the APIs for authentication, ACLs, quotas and delegation tokens. */
  public void serveSecurity(ConfigStore configs, AclStore acls, DelegationTokenService tokens) {
    registry.register(SaslHandshake.Request.class, new SaslHandshakeHandler());
    registry.register(SaslAuthenticate.Request.class, new SaslAuthenticateHandler());
    registry.register(
        DescribeUserScramCredentials.Request.class,
        new DescribeUserScramCredentialsHandler(cache::image));
    registry.register(
        AlterUserScramCredentials.Request.class,
        new AlterUserScramCredentialsHandler(cache, configs));
    registry.register(DescribeAcls.Request.class, new DescribeAclsHandler(acls::snapshot));
    registry.register(
        CreateAcls.Request.class, new CreateAclsHandler(acls, config.kraft() != null));
    registry.register(
        DeleteAcls.Request.class, new DeleteAclsHandler(acls, config.kraft() != null));
    registry.register(
        DescribeClientQuotas.Request.class,
        new DescribeClientQuotasHandler(() -> ClientQuotaLoader.quotaSnapshot(cache.image())));
    registry.register(
        AlterClientQuotas.Request.class, new AlterClientQuotasHandler(cache, configs));
    registry.register(
        CreateDelegationToken.Request.class, new CreateDelegationTokenHandler(tokens));
    registry.register(RenewDelegationToken.Request.class, new RenewDelegationTokenHandler(tokens));
    registry.register(
        ExpireDelegationToken.Request.class, new ExpireDelegationTokenHandler(tokens));
    registry.register(
        DescribeDelegationToken.Request.class, new DescribeDelegationTokenHandler(tokens));
  }
}
