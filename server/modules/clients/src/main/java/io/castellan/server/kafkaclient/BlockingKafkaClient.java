package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.HostPort;
import io.castellan.server.metrics.CastellanVersion;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A {@link BrokerClient} for tools and other threads that may block. Thread-safe. */
public final class BlockingKafkaClient implements AutoCloseable {
  /** The first ApiVersions version in which a client states its software (KIP-511). */
  private static final int API_VERSIONS_WITH_SOFTWARE = 3;

  /** Bounds a wait that the request timeout does not end, because the event loop has stopped. */
  private static final int MAX_WAIT_SECONDS = 60;

  private final BrokerClient client;

  /** Creates an unconnected client, which reports its client id as the name of its software. */
  public BlockingKafkaClient(
      NettyTransport transport, Codecs codecs, HostPort broker, BrokerClientConfig config) {

    client =
        new BrokerClient(
            transport.eventLoops().next(), transport, codecs, broker.host(), broker.port(), config);
    client.setGreeting(apiVersions(config.clientId()).since(API_VERSIONS_WITH_SOFTWARE));
  }

  /**
   * Sends a request and waits for the result.
   *
   * @throws IOException if there is no response, usually as a {@link BrokerException}
   */
  public <T> T send(KafkaCall<?, T> call) throws IOException, InterruptedException {
    return await(client.send(call));
  }

  /** Returns the same connection, for calls that are not waited for. */
  public BrokerClient async() {
    return client;
  }

  /**
   * Returns an ApiVersions call that states the client's software. A broker records that from the
   * latest such request on a connection.
   */
  public static KafkaCall<?, ApiVersions.Response> apiVersions(String softwareName) {
    String softwareVersion =
        CastellanVersion.TEXT.isEmpty()
            ? "unknown"
            : CastellanVersion.TEXT.replaceAll("[^A-Za-z0-9.]+", "-");
    var request = new ApiVersions.Request(softwareName, softwareVersion, null, -1);
    return KafkaCall.of(request, ApiVersions.Response.class)
        .versions(0, API_VERSIONS_WITH_SOFTWARE);
  }

  @Override
  public void close() {
    client.close();
  }

  /** Waits for the result of any client's call, and throws as {@link #send} does. */
  public static <T> T await(CompletableFuture<T> result) throws IOException, InterruptedException {
    try {
      return result.get(MAX_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw e.getCause() instanceof BrokerException failure ? failure : new IOException(e);
    }
  }
}
