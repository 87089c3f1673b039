package io.castellan.server.schemas.registry.store;

import io.castellan.server.kafkaclient.BrokerPool;
import io.castellan.server.kafkaclient.ConditionalAppend;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.logs.LogCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The cluster of the broker in this process, over its inter-broker listener. */
public final class LocalStoreCluster implements StoreCluster {
  private static final int MAX_REPLICAS = 3;

  private final Supplier<@Nullable LogCluster> broker;
  private final BrokerPool reads = new BrokerPool(this::connect);
  private final BrokerPool writes = new BrokerPool(this::connect);

  /** Takes what returns the view of this node's broker, or null while that is down. */
  public LocalStoreCluster(Supplier<@Nullable LogCluster> broker) {
    this.broker = broker;
  }

  private LogCluster cluster() throws IOException {
    LogCluster cluster = broker.get();
    if (cluster == null || cluster.liveBrokers().isEmpty()) {
      throw new IOException("this node's broker has not joined its cluster");
    }
    return cluster;
  }

  @Override
  public String topicId(String topic) throws IOException {
    return cluster().topicId(topic);
  }

  @Override
  public List<Integer> leaders(String topic) throws IOException {
    return cluster().partitions(topic).stream().map(LogCluster.Placement::leader).toList();
  }

  @Override
  public int replicationFactor() throws IOException {
    LogCluster cluster = cluster();
    long open =
        cluster.liveBrokers().stream().filter(id -> !cluster.registration(id).cordoned()).count();
    return (int) Math.min(MAX_REPLICAS, Math.max(1, open));
  }

  @Override
  public CompletableFuture<Boolean> create(String topic, int replicas, Map<String, String> config)
      throws IOException {
    return cluster().createTopic(topic, 1, replicas, config);
  }

  /** FindCoordinator would create the offsets topic. */
  @Override
  public OptionalInt coordinator(String group) throws IOException {
    List<Integer> leaders = leaders(OFFSETS_TOPIC);
    return leaders.isEmpty()
        ? OptionalInt.empty()
        : OptionalInt.of(leaders.get(Math.abs(group.hashCode() % leaders.size())));
  }

  @Override
  public <T> CompletableFuture<T> send(int brokerId, KafkaCall<?, T> call, Traffic traffic)
      throws IOException {
    try {
      return (traffic == Traffic.WRITE ? writes : reads).send(brokerId, call);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private KafkaSender connect(int brokerId) {
    try {
      return cluster().client(brokerId, ConditionalAppend.LEGACY_CLIENT_ID);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The connections may be those of a broker that has restarted. */
  @Override
  public void onFailure(Traffic traffic) {
    (traffic == Traffic.WRITE ? writes : reads).close();
  }

  @Override
  public OptionalInt localBroker() throws IOException {
    return OptionalInt.of(cluster().brokerId());
  }

  @Override
  public List<Path> directories() throws IOException {
    return cluster().directories();
  }

  @Override
  public String aclRemedy() {
    return "Add the brokers' own user to super.users";
  }

  @Override
  public void close() {
    reads.close();
    writes.close();
  }
}
