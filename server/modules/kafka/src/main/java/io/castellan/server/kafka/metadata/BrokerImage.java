package io.castellan.server.kafka.metadata;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of a live broker.
 *
 * @param epoch the czxid of its registration, which distinguishes a restarted broker from its
 *     previous incarnation (KIP-380)
 * @param rack null if it has none
 * @param possibleDataLoss whether its logs may have lost records before it started; known only to
 *     the controller
 * @param minIsr its own {@code min.insync.replicas}; known only to the controller
 */
public record BrokerImage(
    int id,
    long epoch,
    List<BrokerEndpoint> endpoints,
    @Nullable String rack,
    boolean possibleDataLoss,
    int minIsr) {

  public BrokerImage {
    endpoints = List.copyOf(endpoints);
  }

  /** Creates the metadata of a broker that has not reported possible data loss. */
  public BrokerImage(int id, long epoch, List<BrokerEndpoint> endpoints, @Nullable String rack) {
    this(id, epoch, endpoints, rack, false, 1);
  }

  /** Returns the endpoint of a listener, or null if the broker does not have it. */
  public @Nullable BrokerEndpoint endpoint(String listener) {
    for (int i = 0; i < endpoints.size(); i++) {
      if (endpoints.get(i).listener().equals(listener)) {
        return endpoints.get(i);
      }
    }
    return null;
  }

  /**
   * Returns the broker's endpoint for a listener. If there is none, returns its endpoint for the
   * fallback listener, or null if that is missing too.
   */
  public @Nullable BrokerEndpoint endpoint(String listener, String fallbackListener) {
    BrokerEndpoint found = endpoint(listener);
    return found == null ? endpoint(fallbackListener) : found;
  }
}
