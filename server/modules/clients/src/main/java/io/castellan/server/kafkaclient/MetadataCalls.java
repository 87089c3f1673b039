package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeCluster;
import io.castellan.kafka.protocol.message.DescribeQuorum;
import io.castellan.kafka.protocol.message.Metadata;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The calls that describe a cluster's nodes, topics and quorum. Any broker serves them. */
public final class MetadataCalls {
  /** The first Metadata version that can turn off the auto-creation of topics. */
  private static final int AUTO_CREATION_VERSION = 4;

  private static final byte BROKER_ENDPOINTS = 1;
  private static final byte CONTROLLER_ENDPOINTS = 2;

  private MetadataCalls() {}

  /** Lists the live brokers and no topics. */
  public static KafkaCall<?, Metadata.Response> brokers() {
    return KafkaCall.of(request(List.of(), true, false), Metadata.Response.class);
  }

  /** Describes some topics or, for null, all that the user may describe. */
  public static KafkaCall<?, Metadata.Response> topics(
      @Nullable Collection<String> names, boolean mayCreate) {
    return KafkaCall.of(request(names, mayCreate, false), Metadata.Response.class)
        .since(AUTO_CREATION_VERSION);
  }

  /** Describes topics with the user's authorized operations, if the broker has KIP-430. */
  public static KafkaCall<?, Metadata.Response> topicsWithOperations(Collection<String> names) {
    return KafkaCall.byVersion(
            version -> request(names, false, version >= 8), Metadata.Response.class)
        .since(AUTO_CREATION_VERSION);
  }

  /** Returns the user's authorized operations on the cluster, as a bit for each code. */
  public static KafkaCall<?, Integer> clusterOperations() {
    return KafkaCall.of(
            new Metadata.Request(List.of(), false, true, false), Metadata.Response.class)
        .versions(8, 10)
        .map(Metadata.Response::clusterAuthorizedOperations);
  }

  /** Lists the registered brokers, including the fenced ones (KIP-1073). */
  public static KafkaCall<?, DescribeCluster.Response> registeredBrokers() {
    var request = new DescribeCluster.Request(false, BROKER_ENDPOINTS, true);
    return KafkaCall.of(request, DescribeCluster.Response.class).since(2);
  }

  /** Lists the controllers. Only a controller's listener serves this call (KIP-919). */
  public static KafkaCall<?, DescribeCluster.Response> controllers() {
    var request = new DescribeCluster.Request(false, CONTROLLER_ENDPOINTS, false);
    return KafkaCall.of(request, DescribeCluster.Response.class).since(1);
  }

  /** Describes the KRaft quorum. */
  public static KafkaCall<?, DescribeQuorum.Response> quorum() {
    var log =
        new DescribeQuorum.Request.Topic(
            "__cluster_metadata", List.of(new DescribeQuorum.Request.Partition(0)));
    return KafkaCall.of(new DescribeQuorum.Request(List.of(log)), DescribeQuorum.Response.class);
  }

  private static Metadata.Request request(
      @Nullable Collection<String> names, boolean mayCreate, boolean withOperations) {
    var topics =
        names == null
            ? null
            : names.stream().map(name -> new Metadata.Request.Topic(Uuid.ZERO, name)).toList();
    return new Metadata.Request(topics, mayCreate, false, withOperations);
  }
}
