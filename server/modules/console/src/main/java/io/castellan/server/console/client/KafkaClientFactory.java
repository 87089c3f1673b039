package io.castellan.server.console.client;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.PasswordSaslClientLogin;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.auth.ScramClientLogin;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.auth.oauth.OAuthBearerClientLogin;
import io.castellan.server.auth.oauth.UnsecuredOAuthBearerMechanism;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClientSecurityInitializer;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.KafkaClientSaslLoginFactory;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Creates the console's clients of one Kafka cluster, each with its own identity. Thread-safe. */
public final class KafkaClientFactory {
  private static final String CLIENT_ID = "castellan-console";

  private static final BrokerClientConfig CLIENT_CONFIG =
      new BrokerClientConfig(CLIENT_ID, 3_000, 15_000, 32 << 20);

  /** Short, because a page reports a cluster in trouble and does not wait for it. */
  private static final long RETRY_MS = 500;

  private final Codecs codecs = Codecs.interpreted();
  private final NettyTransport transport;
  private final Supplier<List<HostPort>> bootstrapServers;
  private final BrokerClientConfig config;

  /**
   * Creates the factory.
   *
   * @param bootstrapServers returns the addresses to try first, or none while they are not known
   */
  public KafkaClientFactory(NettyTransport transport, Supplier<List<HostPort>> bootstrapServers) {
    this(transport, bootstrapServers, CLIENT_CONFIG);
  }

  private KafkaClientFactory(
      NettyTransport transport,
      Supplier<List<HostPort>> bootstrapServers,
      BrokerClientConfig config) {
    this.config = config;
    this.transport = transport;
    this.bootstrapServers = bootstrapServers;
  }

  public KafkaClientFactory(ClusterConnectionConfig cluster) {
    this(
        cluster.transport(),
        cluster::bootstrapServers,
        CLIENT_CONFIG.with(cluster.config().clientProperties()));
  }

  /**
   * Creates a client with the credentials of a client config, if it has any.
   *
   * @throws IOException if a file cannot be read or a Kerberos login fails
   */
  public KafkaClusterClient create(KafkaClientSecurityConfig security) throws IOException {
    return create(security.tls(), KafkaClientSaslLoginFactory.create(security));
  }

  /**
   * Creates a Kafka client that authenticates with the credentials that a user entered in the web
   * console.
   *
   * @param secret the password, or the token for OAUTHBEARER
   */
  public KafkaClusterClient create(
      @Nullable TlsSettings tls, String mechanism, String user, String secret) {
    if (mechanism.equals(UnsecuredOAuthBearerMechanism.NAME)) {
      return create(tls, OAuthBearerClientLogin.withToken(secret));
    }
    ScramHash hash = ScramHash.forMechanismName(mechanism);
    return create(
        tls,
        hash != null
            ? new ScramClientLogin(hash, user, secret)
            : new PasswordSaslClientLogin(mechanism, "kafka", "", user, secret));
  }

  private KafkaClusterClient create(@Nullable TlsSettings tls, @Nullable SaslClientLogin login) {
    TlsContext context = tls == null ? null : TlsContext.open(tls);
    NettyTransport secured =
        transport.withSecurity(new ClientSecurityInitializer(context, login, codecs));
    return new KafkaClusterClient(
        new ClusterClient(
            bootstrapServers,
            (address, id) -> new BlockingKafkaClient(secured, codecs, address, config).async()),
        RETRY_MS,
        CLIENT_ID);
  }
}
