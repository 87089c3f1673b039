package io.castellan.server.kafka.broker;

import static io.castellan.server.kafka.broker.BlockingCalls.await;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.AuthorizerZooKeeper;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.TokenSettings;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.kafka.Authorizer;
import io.castellan.server.kafka.controller.AclSession;
import io.castellan.server.kafka.controller.AclStore;
import io.castellan.server.kafka.controller.ClusterMember;
import io.castellan.server.kafka.controller.ZkStores;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.ChannelSecurity;
import io.castellan.server.net.Transport;
import io.castellan.server.tls.Tls;
import io.castellan.server.zkclient.ZkServers;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The broker's authentication and authorization. The listeners are created from it before ZooKeeper
 * is reachable; {@link #load} then reads the SCRAM credentials, delegation tokens and ACLs.
 */
final class BrokerSecurity {
  private final BrokerConfig config;
  private final UserCredentials credentials = new UserCredentials();
  private final Tokens tokens;
  private final CurrentSecurity listenerSecurity;
  private final @Nullable AclAuthorizer authorizer;

  BrokerSecurity(BrokerConfig config, Codecs codecs, Clock clock) throws IOException {
    this.config = config;
    this.tokens = new Tokens(TokenSettings.of(config.settings()), clock);
    this.listenerSecurity = new CurrentSecurity(config, new Guards(credentials, tokens), codecs);
    this.authorizer = config.authorizer() == null ? null : new AclAuthorizer(config.authorizer());
  }

  /** Returns the TLS and SASL state of the listeners and of connections to other brokers. */
  CurrentSecurity listenerSecurity() {
    return listenerSecurity;
  }

  Tokens tokens() {
    return tokens;
  }

  Authorizer authorizer() {
    return authorizer == null ? Authorizer.OPEN : authorizer;
  }

  /**
   * Loads credentials, tokens and ACLs from ZooKeeper and starts to watch them.
   *
   * @return the store that the ACL requests read and write
   */
  AclStore load(ClusterMember lifecycle, BrokerRuntime runtime) throws Exception {
    ZkStores zkStores = lifecycle.zkStores();
    credentials.follow(lifecycle.metadataCache()::image);
    AclStore acls = zkStores.accessRules();
    if (authorizer != null) {
      ZooKeeperConnect separate = AuthorizerZooKeeper.of(config.settings(), config.zooKeeper());
      if (separate == null) {
        await(acls.follow());
      } else {
        acls = loadFromSeparateEnsemble(separate, runtime);
      }
      authorizer.follow(acls::table);
    }
    await(zkStores.readUsers());
    await(tokens.follow(lifecycle.metadataCache(), zkStores.tokens(), runtime.maintenanceLane()));
    return acls;
  }

  /** Loads the ACLs from the ensemble that {@code authorizer.zookeeper.url} names. */
  private static AclStore loadFromSeparateEnsemble(ZooKeeperConnect connect, BrokerRuntime runtime)
      throws Exception {
    ChannelSecurity security =
        connect.tls() == null ? ChannelSecurity.NONE : Tls.open(connect.tls()).ofClient();
    ZkServers servers =
        ZkServers.tcp(
            runtime.add(Transport.open("acl-zk-client", 1)).securedBy(security),
            connect.servers().stream()
                .map(server -> InetSocketAddress.createUnresolved(server.host(), server.port()))
                .toList());
    return await(runtime.add(new AclSession(connect, servers, runtime.startLane("acl"))).open());
  }
}
