package io.castellan.server.kafka.interbroker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.kafkaclient.BrokerClient;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Negotiates the highest version of one API that both brokers support. It negotiates again after
 * each disconnect, because the other broker may have restarted with a different release. Owned by
 * the client's event loop.
 */
public final class ApiVersionNegotiator {
  private static final int UNKNOWN = -1;

  private final BrokerClient client;
  private final ApiKey api;
  private final int maxVersion;
  private int version = UNKNOWN;

  /**
   * Creates a negotiator for the version of one API.
   *
   * @param client the connection to the other broker; its disconnect listener is replaced
   * @param maxVersion the highest version that this broker wants to use
   */
  public ApiVersionNegotiator(BrokerClient client, ApiKey api, int maxVersion) {
    this.client = client;
    this.api = api;
    this.maxVersion = maxVersion;
    client.setDisconnectListener(() -> version = UNKNOWN);
  }

  /**
   * Gets the API version negotiated with the other broker.
   *
   * @param onVersion receives the version, immediately if it is known
   * @param onFailure receives the reason if ApiVersions fails
   */
  public void negotiate(IntConsumer onVersion, Consumer<String> onFailure) {
    if (version != UNKNOWN) {
      onVersion.accept(version);
      return;
    }
    BrokerApiVersions.fetch(
        client,
        supported -> {
          version = supported.usableVersion(api, maxVersion);
          onVersion.accept(version);
        },
        onFailure);
  }
}
