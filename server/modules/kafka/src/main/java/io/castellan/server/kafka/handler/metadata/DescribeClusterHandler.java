package io.castellan.server.kafka.handler.metadata;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeCluster;
import io.castellan.kafka.protocol.message.DescribeCluster.Response.Broker;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Handles DescribeCluster: returns the cluster ID, the controller and the brokers (KIP-700).
 *
 * <p>Versions 0 to 2. Version 1 adds the endpoint type, broker or controller (KIP-919). Version 2
 * can list fenced brokers, which only KRaft mode has.
 */
public final class DescribeClusterHandler
    implements KafkaApiHandler<DescribeCluster.Request, DescribeCluster.Response> {
  private static final byte BROKERS = 1;
  private static final byte CONTROLLERS = 2;

  private final Supplier<ClusterImage> image;

  public DescribeClusterHandler(Supplier<ClusterImage> image) {
    this.image = image;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeCluster.Request request,
      KafkaRequestResponder<DescribeCluster.Response> responder) {
    if (request.endpointType() == CONTROLLERS) {
      responder.send(
          errorResponse(
              ErrorCode.MISMATCHED_ENDPOINT_TYPE,
              "The request was sent to an endpoint of type BROKER, but we wanted an endpoint of"
                  + " type CONTROLLER"));
      return;
    }
    if (request.endpointType() != BROKERS) {
      responder.send(
          errorResponse(
              ErrorCode.UNSUPPORTED_ENDPOINT_TYPE,
              "Unsupported endpoint type " + request.endpointType()));
      return;
    }
    ClusterImage current = image.get();
    List<Broker> brokers = new ArrayList<>(current.brokers().size());
    Map<Integer, BrokerImage> listed = new TreeMap<>(current.brokers());
    if (request.includeFencedBrokers()) {
      listed.putAll(current.inactiveBrokers().fenced());
    }
    for (BrokerImage broker : listed.values()) {
      BrokerEndpoint endpoint = broker.endpoint(context.listenerName());
      if (endpoint != null) {
        brokers.add(
            new Broker(
                broker.id(),
                endpoint.host(),
                endpoint.port(),
                broker.rack(),
                current.broker(broker.id()) == null));
      }
    }
    responder.send(
        new DescribeCluster.Response(
            0,
            ErrorCode.NONE.code(),
            null,
            BROKERS,
            current.clusterId(),
            current.controllerId(),
            brokers,
            request.includeClusterAuthorizedOperations()
                ? AuthorizedOperations.forCluster(context)
                : AuthorizedOperations.OMITTED));
  }

  private static DescribeCluster.Response errorResponse(ErrorCode error, String message) {
    return new DescribeCluster.Response(
        0, error.code(), message, BROKERS, "", -1, List.of(), AuthorizedOperations.OMITTED);
  }
}
