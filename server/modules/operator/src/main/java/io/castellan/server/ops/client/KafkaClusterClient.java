package io.castellan.server.ops.client;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.BlockingKafkaClient;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionLeaders;
import io.castellan.server.kafkaclient.admin.ChangeBarrier;
import io.castellan.server.kafkaclient.admin.ClusterAdmin;
import io.castellan.server.kafkaclient.admin.ConfigAdmin;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The {@link ClusterClient} and the {@link ClusterAdmin} of one principal. Thread-safe.
 *
 * <p>The console must never send a request that makes the broker wait, such as a Fetch with a wait
 * time. All its anonymous users share one client, and a broker handles the requests of a connection
 * in order, so the wait would delay them all.
 */
public final class KafkaClusterClient implements AutoCloseable {

  /** Earlier ApiVersions responses omit the features that can be off (KAFKA-17011). */
  private static final int ALL_FEATURES_VERSION = 4;

  private final ClusterClient cluster;
  private final ClusterAdmin admin;
  private final String softwareName;

  /** Creates a command's client, which waits while a controller or a coordinator moves. */
  public KafkaClusterClient(ClusterClient cluster) {
    this(cluster, ClusterClient.ADMIN_TIMEOUT_MS);
  }

  /** Takes the time for which {@link ClusterAdmin} retries. */
  public KafkaClusterClient(ClusterClient cluster, long retryMs) {
    this(cluster, retryMs, "castellan");
  }

  /** Also takes the name under which brokers list the connections (KIP-511). */
  public KafkaClusterClient(ClusterClient cluster, long retryMs, String softwareName) {
    this.softwareName = softwareName;
    this.cluster = cluster;
    this.admin = new ClusterAdmin(cluster, retryMs);
  }

  public ClusterAdmin admin() {
    return admin;
  }

  public ConfigAdmin configs() {
    return new ConfigAdmin(cluster);
  }

  public ClusterClient cluster() {
    return cluster;
  }

  /** Returns the live brokers and all topics that the user may describe. */
  public Metadata.Response allMetadata() {
    return cluster.allMetadata();
  }

  /** Returns the live brokers and the given topics, each of which may have an error code. */
  public Metadata.Response metadata(Collection<String> topics) {
    return cluster.metadata(topics);
  }

  /** Returns the metadata of one topic, which must exist and be visible to the user. */
  public Metadata.Response.Topic topic(String name) {
    if (!name.matches("[a-zA-Z0-9._-]{1,249}")) {
      throw OperationException.notFound(
          "There is no such topic. A topic name has up to 249 letters, digits, dots, underscores"
              + " and hyphens.");
    }
    Metadata.Response.Topic topic = metadata(List.of(name)).topics().get(0);
    ClusterException.check(topic.errorCode(), null, "describe topic " + name);
    return topic;
  }

  public PartitionLeaders leaders(Collection<Metadata.Response.Topic> topics) {
    return PartitionLeaders.of(cluster, topics);
  }

  /** Returns a barrier for a user who would rather see the old state than wait. */
  public ChangeBarrier briefBarrier() {
    return new ChangeBarrier(cluster, 2_000, late -> {});
  }

  /** Returns whether any one broker supports the API. It uses ApiVersions, which needs no ACL. */
  public boolean supports(ApiKey api) {
    return apiVersions().apiKeys().stream().anyMatch(range -> range.apiKey() == api.id());
  }

  /** Throws unless the brokers have an API that came with a release of Kafka, and a task needs. */
  public void require(ApiKey api, String release, String task) {
    if (!supports(api)) {
      throw OperationException.unsupported(
          task + " needs Kafka " + release + " or later, which these brokers do not provide.");
    }
  }

  /** Returns the APIs and features of any one broker. */
  public ApiVersions.Response apiVersions() {
    return sendToAnyBroker(apiVersionsCall());
  }

  public KafkaCall<?, ApiVersions.Response> apiVersionsCall() {
    return BlockingKafkaClient.apiVersions(softwareName).versions(0, ALL_FEATURES_VERSION);
  }

  /** Sends a request that any broker can serve, trying one broker after another. */
  public <T> T sendToAnyBroker(KafkaCall<?, T> call) {
    return cluster.sendToAnyBroker(call);
  }

  /** Sends a request to one broker and waits for the result. */
  public <T> T send(int brokerId, KafkaCall<?, T> call) {
    return cluster.send(brokerId, call);
  }

  /**
   * Sends one request to each of several brokers in parallel, and waits for all results.
   *
   * @param onFailure receives the message for each broker that did not respond
   * @return the results by broker id, without the brokers that did not respond
   */
  public <T> Map<Integer, T> sendToEach(
      Map<Integer, ? extends KafkaCall<?, T>> calls, Consumer<String> onFailure) {
    return cluster.sendToEach(calls, false, failure -> onFailure.accept(failure.getMessage()));
  }

  /** Like {@link #sendToEach(Map, Consumer)}, but a broker without the API is just left out. */
  public <T> Map<Integer, T> sendWhereSupported(
      Map<Integer, ? extends KafkaCall<?, T>> calls, Consumer<String> onFailure) {
    return cluster.sendToEach(
        calls,
        false,
        failure -> {
          if (failure.error() != ErrorCode.UNSUPPORTED_VERSION) {
            onFailure.accept(failure.getMessage());
          }
        });
  }

  /** Sends a request to one broker. It blocks only to look up a broker that is not yet known. */
  public <T> CompletableFuture<T> sendAsync(int brokerId, KafkaCall<?, T> call) {
    return cluster.sendAsync(brokerId, call, false);
  }

  @Override
  public void close() {
    cluster.close();
  }
}
