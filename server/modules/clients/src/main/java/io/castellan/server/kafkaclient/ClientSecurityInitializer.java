package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.net.KafkaFrameDecoder;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.tls.TlsContext;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Adds TLS, SASL or both to outgoing connections to brokers. Incoming connections are not affected.
 * Thread-safe.
 */
public final class ClientSecurityInitializer implements ChannelSecurityInitializer {
  /** The maximum response size during authentication. */
  private static final int MAX_SASL_RESPONSE_BYTES = 1 << 20;

  private final @Nullable TlsContext tls;
  private final @Nullable SaslClientLogin login;

  private final Codecs codecs;

  /**
   * Creates the initializer for outgoing connections.
   *
   * @param tls null for plaintext connections
   * @param login null if the listener does not use SASL
   */
  public ClientSecurityInitializer(
      @Nullable TlsContext tls, @Nullable SaslClientLogin login, Codecs codecs) {
    this.tls = tls;
    this.login = login;

    this.codecs = codecs;
  }

  /**
   * Returns the security of a tool's client properties.
   *
   * @throws IOException if a file cannot be read or a Kerberos login fails
   */
  public static ClientSecurityInitializer of(KafkaClientSecurityConfig security, Codecs codecs)
      throws IOException {
    SaslClientLogin login = KafkaClientSaslLoginFactory.create(security);
    return new ClientSecurityInitializer(
        security.tls() == null ? null : TlsContext.open(security.tls()), login, codecs);
  }

  @Override
  public void onAccepted(Channel channel) {}

  @Override
  public void onConnecting(Channel channel, InetSocketAddress address) {
    if (tls != null) {
      tls.connect(channel, address.getHostString(), address.getPort());
    }
    if (login != null) {
      KafkaFrameDecoder frameDecoder = new KafkaFrameDecoder(MAX_SASL_RESPONSE_BYTES);
      channel
          .pipeline()
          .addLast(
              frameDecoder,
              new KafkaSaslClientHandler(login, address.getHostString(), codecs, frameDecoder));
    }
  }
}
