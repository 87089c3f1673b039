package io.castellan.server.kafka.interbroker;

import io.castellan.kafka.protocol.ApiKey;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Negotiates the highest version of one API that both brokers support. It negotiates again after
 * each disconnect, because the other broker may have restarted with a different release. Owned by
 * the client's event loop.
 */
public final class SpokenVersion {
  private static final int UNKNOWN = -1;

  private final BrokerLink link;
  private final ApiKey api;
  private final int newest;
  private int version = UNKNOWN;

  /**
   * Creates the negotiator.
   *
   * @param client a client whose disconnect listener this object takes over
   * @param maxVersion the highest version that this broker wants to use
   */
  public SpokenVersion(BrokerLink link, ApiKey api, int newest) {
    this.link = link;
    this.api = api;
    this.newest = newest;
    link.onBroken(() -> version = UNKNOWN);
  }

  /**
   * Gets the negotiated version.
   *
   * @param onVersion receives the version, immediately if it is known
   * @param onFailure receives the reason if ApiVersions fails
   */
  public void learn(IntConsumer then, Consumer<String> failed) {
    if (version != UNKNOWN) {
      then.accept(version);
      return;
    }
    KnownVersions.ask(
        link,
        known -> {
          version = known.atMost(api, newest);
          then.accept(version);
        },
        failed);
  }
}
