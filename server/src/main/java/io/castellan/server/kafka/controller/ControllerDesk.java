package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.Controller;
import io.castellan.server.kafka.cluster.ElectionType;
import io.castellan.server.kafka.cluster.IsrAsk;
import io.castellan.server.kafka.cluster.IsrVerdict;
import io.castellan.server.kafka.cluster.Objection;
import io.castellan.server.kafka.znodes.TopicZnode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations that request handlers can invoke on the local active controller. Obtained from
 * {@link ClusterMember#askController}. Use it only on the controller lane, where its callbacks also
 * run.
 */
public final class ControllerDesk {
  private static final Logger log = LoggerFactory.getLogger(ControllerDesk.class);

  private final ControllerDriver driver;

  ControllerDesk(ControllerDriver driver) {
    this.driver = driver;
  }

  /**
   * Returns whether this broker is still the controller. If not, started changes may not have been
   * written.
   */
  public boolean isActive() {
    return driver.isActive();
  }

  /**
   * Returns whether the broker is registered with this epoch (KIP-380). An epoch of -1 matches any
   * registration.
   */
  public boolean knows(int broker, long epoch) {
    long known = controller().brokerEpoch(broker);
    return known >= 0 && (epoch == -1 || epoch == known);
  }

  /** Returns the name of the topic with this ID, even if it is not visible to clients, or null. */
  public @Nullable String topicName(Uuid topicId) {
    return controller().topicName(topicId);
  }

  /**
   * Applies ISR changes, batching their writes where possible.
   *
   * @param done receives the result of each request once it is stored or rejected
   */
  public void changeIsrs(Collection<IsrAsk> asks, BiConsumer<IsrAsk, IsrVerdict> done) {
    if (!driver.isActive()) {
      asks.forEach(ask -> done.accept(ask, new IsrVerdict(ErrorCode.NOT_CONTROLLER, null, -1)));
      return;
    }
    Map<IsrAsk, IsrVerdict> verdicts = new LinkedHashMap<>();
    List<IsrAsk> underWay = new ArrayList<>();
    driver.perform(
        controller()
            .onIsrAsked(
                asks,
                (ask, verdict) -> {
                  if (verdict == null) {
                    underWay.add(ask);
                  } else {
                    verdicts.put(ask, verdict);
                  }
                }));
    for (IsrAsk ask : underWay) {
      driver.waiters().await(ask.topicPartition(), () -> changeIsrs(List.of(ask), done));
    }
    verdicts.forEach(done);
  }

  /**
   * Moves leadership away from a broker that is shutting down.
   *
   * @param done receives the partitions that it still leads because no other replica can, or null
   *     if this broker is no longer the controller
   */
  public void relieve(int broker, Consumer<@Nullable List<TopicPartition>> done) {
    log.info("Starting controlled shutdown of broker={}", broker);
    driver.perform(controller().onLeaving(broker));
    driver
        .waiters()
        .awaitAll(
            controller().unsettledOf(broker),
            () -> done.accept(driver.isActive() ? controller().ledBy(broker) : null));
  }

  /**
   * Runs leader elections.
   *
   * @param partitions null for all partitions that need one
   * @param done receives the result for each partition, which is {@code ELECTION_NOT_NEEDED} if
   *     nothing had to change
   */
  public void elect(
      ElectionType type,
      @Nullable Collection<TopicPartition> partitions,
      Consumer<Map<TopicPartition, ErrorCode>> done) {
    Collection<TopicPartition> chosen =
        partitions == null ? controller().elections().needed(type) : partitions;
    Map<TopicPartition, ErrorCode> outcomes = new LinkedHashMap<>();
    chosen.forEach(
        partition -> outcomes.put(partition, controller().elections().judge(type, partition)));
    driver.perform(controller().onElection(type, chosen));
    driver
        .waiters()
        .awaitAll(
            chosen.stream().filter(partition -> !controller().isSettled(partition)).toList(),
            () -> {
              outcomes.replaceAll((partition, before) -> outcome(type, partition, before));
              done.accept(outcomes);
            });
  }

  private ErrorCode outcome(ElectionType type, TopicPartition partition, ErrorCode before) {
    if (before == ErrorCode.ELECTION_NOT_NEEDED || before == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
      return before;
    }
    if (!driver.isActive()) {
      return ErrorCode.NOT_CONTROLLER;
    }
    ErrorCode now = controller().elections().judge(type, partition);
    return now == ErrorCode.ELECTION_NOT_NEEDED ? ErrorCode.NONE : now;
  }

  /** Returns why a reassignment is invalid, or null if it is valid. See {@link #reassign}. */
  public @Nullable Objection judge(TopicPartition partition, @Nullable List<Integer> target) {
    return controller().judge(partition, target);
  }

  /**
   * Starts a validated reassignment.
   *
   * @param target the target replicas, or null to cancel the ongoing reassignment
   */
  public void reassign(TopicPartition partition, @Nullable List<Integer> target) {
    log.info("Reassignment requested partition={} target={}", partition, target);
    driver.perform(controller().onReassignment(partition, target));
  }

  /** Returns whether the reassignment would change the partition's replication factor. */
  public boolean changesFactor(TopicPartition partition, List<Integer> target) {
    return controller().replicaCount(partition) != target.size();
  }

  /** Runs an action once none of these partitions has a write in flight. */
  public void whenSettled(List<TopicPartition> partitions, Runnable then) {
    driver
        .waiters()
        .awaitAll(
            partitions.stream().filter(partition -> !controller().isSettled(partition)).toList(),
            then);
  }

  /** Returns why a valid reassignment did not start, or null if it started. */
  public @Nullable Objection refusal(TopicPartition partition) {
    return controller().refusal(partition);
  }

  /** Returns the ongoing reassignments. */
  public Map<TopicPartition, TopicZnode.Assignment> reassignments() {
    return controller().reassignments();
  }

  private Controller controller() {
    return driver.controller();
  }
}
