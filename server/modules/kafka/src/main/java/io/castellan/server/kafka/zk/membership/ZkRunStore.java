package io.castellan.server.kafka.zk.membership;

import static io.castellan.server.kafka.common.FutureAwaiter.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.membership.RunStore;
import io.castellan.server.kafka.membership.core.BrokerRun;
import io.castellan.server.kafka.zk.data.BrokerZnode;
import io.castellan.server.kafka.zk.data.ClusterIdZnode;
import io.castellan.server.kafka.zk.store.KafkaClusterZnodeReader;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.lane.Lane;
import io.castellan.zk.protocol.KeeperError;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a broker's last run in a znode, because Apache Kafka's have nothing of a broker that has
 * stopped. Apache Kafka ignores the znode, and release 0.4 takes its lines for an empty list.
 */
record ZkRunStore(RetryingZkClient znodes, Lane lane, int brokerId) implements RunStore {
  private static final Logger log = LoggerFactory.getLogger(ZkRunStore.class);
  private static final String NAME = "castellan_starts_";

  @Override
  public String idOf(LogDirectory directory) {
    String id =
        Objects.requireNonNullElseGet(
            directory.state().id(), () -> UuidGenerator.next().toString());
    directory.state().setId(id);
    return id;
  }

  @Override
  public CompletableFuture<BrokerRun> lastRun() {
    CompletableFuture<BrokerRun> run = new CompletableFuture<>();
    lane.execute(() -> read(run::complete));
    return run;
  }

  @Override
  public Map<TopicPartition, String> assignedDirectories() {
    return Map.of();
  }

  @Override
  public boolean isAlone() throws Exception {
    return !hasOther(BrokerZnode.PARENT, "") && !hasOther(ClusterIdZnode.PARENT, NAME);
  }

  private boolean hasOther(String parent, String prefix) throws Exception {
    Predicate<String> isOther = name -> name.startsWith(prefix) && !name.equals(prefix + brokerId);
    CompletableFuture<Boolean> found = new CompletableFuture<>();
    lane.execute(() ->
        znodes.children(
            parent,
            false,
            names ->
                found.complete(
                    !names.isOk() || names.get().children().stream().anyMatch(isOther))));
    return await(found);
  }

  @Override
  public CompletableFuture<Boolean> hasStopped(int peer) {
    return new ZkRunStore(znodes, lane, peer)
        .lastRun()
        .thenApply(run ->
            run.directories().values().stream().anyMatch(entry -> !entry.digest().isEmpty()));
  }

  @Override
  public long numberAfter(long highest) {
    return highest + 1;
  }

  @Override
  public CompletableFuture<Boolean> record(BrokerRun run, boolean wasIdle) {
    CompletableFuture<KeeperError> written = new CompletableFuture<>();
    lane.execute(() -> znodes.put(path(), run.text().getBytes(UTF_8), written::complete));
    return written.thenApply(error -> {
      if (error != KeeperError.OK) {
        log.warn("Cannot record this run in ZooKeeper path={} error={}", path(), error);
      }
      return error == KeeperError.OK;
    });
  }

  /** Finds out on the lane whether ZooKeeper is still this cluster's, and has this run. */
  void isCurrent(String clusterId, long number, Consumer<Boolean> done) {
    znodes.read(
        ClusterIdZnode.PATH,
        false,
        id -> {
          String found =
              KafkaClusterZnodeReader.parseOrNull(id, node -> ClusterIdZnode.decode(node.data()));
          if (id.error() == KeeperError.NO_NODE || (found != null && !found.equals(clusterId))) {
            done.accept(false);
          } else {
            read(run -> done.accept(run.number() < 0 || run.number() >= number));
          }
        });
  }

  private String path() {
    return ClusterIdZnode.PARENT + "/" + NAME + brokerId;
  }

  private void read(Consumer<BrokerRun> done) {
    znodes.read(
        path(),
        false,
        result -> {
          byte[] data = result.isOk() ? result.get().data() : null;
          done.accept(parse(data == null ? "" : new String(data, UTF_8)));
        });
  }

  private BrokerRun parse(String text) {
    try {
      return text.contains(";") ? parseLegacy(text) : BrokerRun.parse(text);
    } catch (NumberFormatException e) {
      log.warn("Ignoring a damaged znode path={}", path());
      return BrokerRun.NONE;
    }
  }

  /**
   * Release 0.4 wrote {@code id count present waitedForDisk lackedInSyncLog digest;} for each
   * directory.
   */
  private static BrokerRun parseLegacy(String text) {
    Map<String, BrokerRun.Entry> present = new HashMap<>();
    long highest = -1;
    for (String entry : text.split(";", -1)) {
      String[] fields = entry.split(" ", -1);
      long count = fields.length < 5 ? -1 : Long.parseLong(fields[1]);
      highest = Math.max(highest, count);
      if (count >= 0 && fields[2].equals("true")) {
        present.put(
            fields[0],
            new BrokerRun.Entry(count, "", fields[3].equals("true"), fields[4].equals("true")));
      }
    }
    return new BrokerRun(highest, present);
  }
}
