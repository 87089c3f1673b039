package io.castellan.server.kafka.tool;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.BrokerResponseCallback;
import io.castellan.server.kafkaclient.KafkaClientSaslLoginFactory;
import io.castellan.server.kafkaclient.OutboundBrokerChannelSecurityInitializer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tls.TlsContext;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * A blocking client that command-line tools use to send requests to brokers. A broken connection is
 * reopened by the next request. Not thread-safe.
 */
final class BlockingKafkaClient implements AutoCloseable {
  private static final int TIMEOUT_MS = 10_000;
  private static final int MAX_RESPONSE_BYTES = 256 * 1024 * 1024;
  private static final BrokerClientConfig CLIENT_CONFIG =
      new BrokerClientConfig("castellan", TIMEOUT_MS, TIMEOUT_MS, MAX_RESPONSE_BYTES);

  private final Codecs codecs = Codecs.compiling(Runnable::run, Codecs.HOT_AFTER);
  private final NettyTransport baseTransport = NettyTransport.open("broker", 1);
  private final NettyTransport transport;
  private final Map<HostPort, BrokerClient> clients = new HashMap<>();

  /**
   * Creates a blocking Kafka client with the given security config.
   *
   * @throws ConfigException if the security config is invalid; the message names the key
   * @throws IOException if a file cannot be read or a login fails
   */
  BlockingKafkaClient(KafkaClientSecurityConfig security) throws IOException {
    SaslClientLogin login = KafkaClientSaslLoginFactory.create(security);
    TlsContext tls = security.tls() == null ? null : TlsContext.open(security.tls());
    this.transport =
        baseTransport.withSecurity(
            new OutboundBrokerChannelSecurityInitializer(tls, login, 0, codecs));
  }

  /**
   * Sends a request and waits for the response.
   *
   * @throws IOException if there is no response; the message names the broker
   */
  <Q extends Record, R extends Record> R send(
      HostPort broker, ApiKey api, int version, Q request, Class<R> responseType)
      throws IOException, InterruptedException {
    CompletableFuture<R> future = new CompletableFuture<>();
    clients
        .computeIfAbsent(
            broker,
            address ->
                new BrokerClient(
                    transport.eventLoops().next(),
                    transport,
                    codecs,
                    address.host(),
                    address.port(),
                    CLIENT_CONFIG))
        .send(
            api,
            version,
            request,
            responseType,
            new BrokerResponseCallback<R>() {
              @Override
              public void onResponse(R response) {
                future.complete(response);
              }

              @Override
              public void onFailure(String reason) {
                future.completeExceptionally(new IOException(reason));
              }
            });
    try {
      return future.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException ioFailure ? ioFailure : new IOException(e);
    }
  }

  @Override
  public void close() {
    clients.values().forEach(BrokerClient::close);
    baseTransport.close();
  }
}
