package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Returns the cluster id, the controller and the brokers. Version 1 adds the endpoint type.
 *
 * <p>API key 60, versions 0 to 2, flexible since version 0. Sent by admin clients.
 */
public final class DescribeCluster {

  private DescribeCluster() {}

  /**
   * The DescribeCluster request.
   *
   * @param includeClusterAuthorizedOperations whether to include the client's authorized cluster
   *     operations
   * @param endpointType 1 for brokers, 2 for controllers
   * @param includeFencedBrokers whether to list brokers that are registered but fenced
   */
  @Api(ApiKey.DESCRIBE_CLUSTER)
  public record Request(
      boolean includeClusterAuthorizedOperations,
      @Since(1) @Default("1") byte endpointType,
      @Since(2) boolean includeFencedBrokers) {}

  /**
   * The DescribeCluster response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param endpointType 1 for brokers, 2 for controllers
   * @param clusterId the id of the cluster, or null
   * @param controllerId the id of the controller, or -1
   * @param brokers the live brokers
   * @param clusterAuthorizedOperations a bit field of the client's authorized cluster operations,
   *     or {@code Integer.MIN_VALUE} if not requested
   */
  @Api(ApiKey.DESCRIBE_CLUSTER)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      @Default("null") @Nullable String errorMessage,
      @Since(1) @Default("1") byte endpointType,
      String clusterId,
      @Default("-1") int controllerId,
      List<Broker> brokers,
      @Default("-2147483648") int clusterAuthorizedOperations) {

    /**
     * A broker in the DescribeCluster response.
     *
     * @param host the host that clients connect to
     * @param port the port that clients connect to
     * @param rack the broker's rack, or null
     * @param isFenced whether the broker is fenced
     */
    public record Broker(
        int brokerId,
        String host,
        int port,
        @Default("null") @Nullable String rack,
        @Since(2) boolean isFenced) {}
  }
}
