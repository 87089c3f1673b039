package io.castellan.server.kafka.broker;

import static io.castellan.server.kafka.broker.FutureAwaiter.await;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.AuthorizerZkConfig;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.DelegationTokenSettings;
import io.castellan.server.config.InitialScramUsers;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.kafka.membership.AuthorizerZkSession;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.membership.ZkStores;
import io.castellan.server.kafka.network.Authorizer;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.security.runtime.AclAuthorizer;
import io.castellan.server.kafka.security.runtime.ListenerSecurityFactory;
import io.castellan.server.kafka.security.runtime.ListenerSecurityManager;
import io.castellan.server.kafka.security.runtime.ScramCredentialLookup;
import io.castellan.server.kafka.zk.store.KafkaAclStore;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tls.TlsContext;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The broker's authentication and authorization. The listeners are created from it before ZooKeeper
 * is reachable; {@link #load} then reads the SCRAM credentials, delegation tokens and ACLs.
 */
final class BrokerAuthManager {
  private final BrokerConfig config;
  private final ScramCredentialLookup credentials = new ScramCredentialLookup();
  private final DelegationTokenManager tokens;
  private final ListenerSecurityManager listenerSecurity;
  private final @Nullable AclAuthorizer authorizer;

  BrokerAuthManager(BrokerConfig config, Codecs codecs, Clock clock) throws IOException {
    this.config = config;
    this.tokens = new DelegationTokenManager(DelegationTokenSettings.of(config.settings()), clock);
    this.listenerSecurity =
        new ListenerSecurityManager(
            config, new ListenerSecurityFactory(credentials, tokens), codecs);
    this.authorizer = config.authorizer() == null ? null : new AclAuthorizer(config.authorizer());
  }

  /** Returns the TLS and SASL state of the listeners and of connections to other brokers. */
  ListenerSecurityManager listenerSecurity() {
    return listenerSecurity;
  }

  DelegationTokenManager tokens() {
    return tokens;
  }

  KafkaAclSnapshot acls() {
    return authorizer == null ? KafkaAclSnapshot.EMPTY : authorizer.acls();
  }

  Authorizer authorizer() {
    return authorizer == null ? Authorizer.ALLOW_ALL : authorizer;
  }

  /**
   * Loads credentials, tokens and ACLs from ZooKeeper and starts to watch them.
   *
   * @return the store that the ACL requests read and write
   */
  KafkaAclStore load(BrokerLifecycle lifecycle, BrokerResourceManager runtime) throws Exception {
    ZkStores zkStores = lifecycle.zkStores();
    credentials.setImageSource(lifecycle.metadataCache()::image);
    KafkaAclStore acls = zkStores.aclStore();
    if (authorizer != null) {
      ZooKeeperConnect separate = AuthorizerZkConfig.of(config.settings(), config.zooKeeper());
      if (separate == null) {
        await(acls.loadAndWatch());
      } else {
        acls = loadFromSeparateEnsemble(separate, runtime);
      }
      authorizer.setAclSource(acls::snapshot);
    }
    String initialUsers = config.settings().originals().get(InitialScramUsers.KEY);
    if (initialUsers != null) {
      InitialScramCredentials.store(initialUsers, zkStores.entityAdmin());
    }
    await(zkStores.loadUserConfigs());
    await(
        tokens.start(lifecycle.metadataCache(), zkStores.tokenStore(), runtime.maintenanceLane()));
    return acls;
  }

  /** Loads the ACLs from the ensemble that {@code authorizer.zookeeper.url} names. */
  private static KafkaAclStore loadFromSeparateEnsemble(
      ZooKeeperConnect connect, BrokerResourceManager runtime) throws Exception {
    ChannelSecurityInitializer security =
        connect.tls() == null
            ? ChannelSecurityInitializer.NONE
            : TlsContext.open(connect.tls()).clientSecurity();
    ZkClientConnectionConfig servers =
        ZkClientConnectionConfig.tcp(
            runtime.add(NettyTransport.open("acl-zk-client", 1)).withSecurity(security),
            connect.servers().stream()
                .map(server -> InetSocketAddress.createUnresolved(server.host(), server.port()))
                .toList());
    return await(
        runtime.add(new AuthorizerZkSession(connect, servers, runtime.startLane("acl"))).open());
  }
}
