package io.castellan.server.kafkaclient.admin;

import static io.castellan.server.kafkaclient.ClusterClient.ADMIN_TIMEOUT_MS;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.admin.ScramCalls.ScramUser;
import io.castellan.server.lane.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The blocking admin client. It sends each call where it belongs, and repeats it for a bounded time
 * while the controller or a coordinator moves or loads. It does not repeat a call to either that
 * got no response, because that may have been executed. Thread-safe. Failures are thrown as {@link
 * ClusterException}.
 */
public final class ClusterAdmin {
  private static final RetryBackoff BACKOFF = new RetryBackoff(50, 500);
  private static final String PARTITIONS_KEY = "num.partitions";
  private static final String REPLICAS_KEY = "default.replication.factor";

  /** The errors with which a broker declines a request that it or another will soon accept. */
  private static final Set<ErrorCode> MOVING =
      Set.of(
          ErrorCode.NOT_CONTROLLER,
          ErrorCode.NOT_COORDINATOR,
          ErrorCode.COORDINATOR_NOT_AVAILABLE,
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);

  private final ClusterClient cluster;
  private final long retryMs;

  /** Takes the time after which a call is not repeated again. */
  public ClusterAdmin(ClusterClient cluster, long retryMs) {
    this.cluster = cluster;
    this.retryMs = retryMs;
  }

  public void createTopic(TopicDraft topic) {
    try {
      create(topic);
    } catch (ClusterException e) {
      if (e.error() != ErrorCode.UNSUPPORTED_VERSION || !topic.needsDefaults()) {
        throw e;
      }
      create(withDefaults(topic));
    }
  }

  private void create(TopicDraft topic) {
    askController(TopicAdminCalls.create(List.of(topic), ADMIN_TIMEOUT_MS).map(AdminError::first))
        .check("create topic " + topic.name());
  }

  public void deleteTopic(String topic) {
    askController(TopicAdminCalls.delete(topic, ADMIN_TIMEOUT_MS)).check("delete topic " + topic);
  }

  /** Raises a topic's number of partitions to a total. */
  public void growTopic(String topic, int total) {
    askController(TopicAdminCalls.grow(topic, total, ADMIN_TIMEOUT_MS))
        .check("add partitions to topic " + topic);
  }

  public List<ScramUser> scramUsers() {
    return cluster.sendToAnyBroker(ScramCalls.describe()).orThrow("list SCRAM users");
  }

  public void setPassword(String user, ScramHash hash, String password, int iterations) {
    askController(ScramCalls.set(user, hash, password, iterations))
        .check("set the password of " + user);
  }

  public void deletePassword(String user, ScramHash hash) {
    askController(ScramCalls.delete(user, hash)).check("delete the credential of " + user);
  }

  /**
   * Returns the groups of some brokers that the user may describe, sorted by id.
   *
   * @param onFailure receives the failure of each broker whose groups are missing or incomplete
   */
  public List<GroupListing> groups(
      Collection<Integer> brokerIds, Consumer<ClusterException> onFailure) {
    Map<Integer, KafkaCall<?, AdminResult<List<GroupListing>>>> calls = new TreeMap<>();
    brokerIds.forEach(id -> calls.put(id, GroupCalls.list(id)));
    Map<Integer, AdminResult<List<GroupListing>>> results;
    Retries retries = new Retries();
    do {
      results = cluster.sendToEach(calls, false, onFailure);
      calls.keySet().retainAll(results.keySet());
    } while (results.values().stream().anyMatch(each -> retries.pause(each.error().code())));

    // While a coordinator moves, two brokers may list the same group.
    Map<String, GroupListing> groups = new TreeMap<>();
    results.forEach((id, result) -> {
      if (result.error().failed()) {
        onFailure.accept(result.error().toException("list the groups of broker " + id));
      }
      result.value().forEach(group -> groups.put(group.id(), group));
    });
    return new ArrayList<>(groups.values());
  }

  /**
   * Sends a call to a group's coordinator, and returns the last result. The look-up creates the
   * offsets topic, so a reader first makes sure that {@link #groups} has the group.
   *
   * @param errorOf returns the error that decides whether to repeat the call
   */
  public <T> T askCoordinator(String group, KafkaCall<?, T> call, Function<T, AdminError> errorOf) {
    var find = GroupCalls.coordinator(group);
    String attempt = "find the coordinator of group " + group;
    return retrying(
        () -> cluster.send(cluster.sendToAnyBroker(find).orThrow(attempt), call), errorOf);
  }

  private AdminError askController(KafkaCall<?, AdminError> call) {
    return retrying(() -> cluster.sendToController(call), error -> error);
  }

  /** Fills in a broker's defaults, which it does not apply itself before Kafka 2.4. */
  private TopicDraft withDefaults(TopicDraft topic) {
    DescribedConfig broker =
        new ConfigAdmin(cluster)
            .describe(ConfigTarget.broker(cluster.metadata(List.of()).controllerId()));
    int partitions = broker.value(PARTITIONS_KEY).map(Integer::valueOf).orElse(topic.partitions());
    short replicas = broker.value(REPLICAS_KEY).map(Short::valueOf).orElse(topic.replicas());
    return new TopicDraft(
        topic.name(),
        topic.partitions() == TopicDraft.DEFAULT ? partitions : topic.partitions(),
        topic.replicas() == TopicDraft.DEFAULT ? replicas : topic.replicas(),
        topic.config());
  }

  private <T> T retrying(Supplier<T> attempt, Function<T, AdminError> errorOf) {
    Retries retries = new Retries();
    while (true) {
      try {
        T result = attempt.get();
        if (!retries.pause(errorOf.apply(result).code())) {
          return result;
        }
      } catch (ClusterException e) {
        if (!retries.pause(e.error())) {
          throw e;
        }
      }
    }
  }

  /** The retries of one call. */
  private final class Retries {
    private final long deadlineMs = Clock.SYSTEM.monotonicMs() + retryMs;
    private int failures;

    /** Waits for the next attempt, or returns false if there is to be none. */
    boolean pause(ErrorCode error) {
      long leftMs = deadlineMs - Clock.SYSTEM.monotonicMs();
      if (!MOVING.contains(error) || leftMs <= 0) {
        return false;
      }
      try {
        TimeUnit.MILLISECONDS.sleep(Math.min(leftMs, BACKOFF.delayMs(++failures)));
        return true;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
    }
  }
}
