package io.castellan.server.schemas.registry.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.config.SchemaRegistryConfig;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.lane.Clock;
import io.castellan.server.schemas.registry.core.RegistryChange;
import io.castellan.server.schemas.registry.core.RegistryException;
import io.castellan.server.schemas.registry.core.RegistryState;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The registry's state, and the way to change it. Thread-safe, with one caller of {@link #run}. */
public final class SchemaStore implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SchemaStore.class);

  /** How long after a record of another program this registry refuses to write. */
  private static final long FOREIGN_QUIET_MS = 30_000;

  /** A failover takes a while, so only a longer failure is logged. */
  private static final long WARNING_MS = 20_000;

  /** Below the 15 seconds after which Confluent's Python client gives up. */
  private static final long TIMEOUT_MS = 10_000;

  /** How long this broker's metadata may lack a topic that another node has just written to. */
  private static final long METADATA_LAG_MS = 1_000;

  /**
   * How long the other nodes get to put their highest ids into a topic that replaces a lost one.
   */
  private static final long SHARING_MS = 2_000;

  /**
   * The time for a write that finds no topic. On a cluster that has just started, the controller
   * and the new leader can take longer than {@link #TIMEOUT_MS}, and Java's clients wait a minute.
   */
  private static final long CREATION_TIMEOUT_MS = 50_000;

  private static final long REPAIR_RETRY_MS = 30_000;

  private static final int MAX_BACKOFF_MS = 100;

  private final SchemasTopic topic;
  private final SchemasFollower follower;
  private final String group;
  private final boolean leaderEligible;
  private final StateBudget budget;
  private final Clock clock;
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile long refreshedMs;
  private volatile boolean failing;

  /** When the last request that had to create the topic ended. Others have queued behind it. */
  private long createdAtMs = Long.MIN_VALUE;

  private volatile long sharedAtMs = Long.MIN_VALUE;
  private volatile long repairAtMs = Long.MIN_VALUE;

  /**
   * Creates a store that has read nothing yet.
   *
   * @param group the group that other registries of this topic join
   */
  public SchemaStore(
      String topic,
      String group,
      SchemaRegistryConfig.Policy policy,
      StoreCluster cluster,
      StateBudget budget,
      Clock clock) {
    this.topic = new SchemasTopic(topic, cluster);
    this.follower = new SchemasFollower(this.topic, policy, budget, clock);
    this.group = group;
    this.leaderEligible = cluster.isLeaderEligible();
    this.budget = budget;
    this.clock = clock;
    this.refreshedMs = clock.monotonicMs();
  }

  /** Returns the state as it is, or null until the topic has been loaded. */
  public @Nullable RegistryState state() {
    SchemasFollower.Snapshot snapshot = follower.snapshot();
    return snapshot == null ? null : snapshot.state();
  }

  /** Brings the state up to date if that can be done quickly, and returns whether it is. */
  public boolean trySync() {
    return follower.trySync();
  }

  /** Returns whether the topic is loaded, and has been readable lately. */
  public boolean isCurrent() {
    RegistryState state = state();
    return state != null && !failing && state.encryptedSubject() == null;
  }

  /** Returns the number of records that are unknown, unreadable or in conflict with another. */
  public long skippedRecords() {
    return follower.skippedRecords();
  }

  /** Reads the whole topic, or throws why that is not possible now. */
  public void load() throws IOException {
    sync();
    refreshedMs = clock.monotonicMs();
  }

  /** Loads or follows the topic, so that the state is recent should the leader fail. */
  public void refresh() {
    try {
      SchemasFollower.Snapshot snapshot = sync();
      if (leaderEligible) {
        shareMaxId(snapshot);
        repair(snapshot);
      }
      refreshedMs = clock.monotonicMs();
      if (failing) {
        failing = false;
        log.info("The schema registry can read its topic again topic={}", topic.name);
      }
    } catch (IOException | RegistryException e) {
      if (!failing && clock.monotonicMs() - refreshedMs > WARNING_MS) {
        failing = true;
        log.warn(
            "The schema registry cannot read its topic, and serves only what it has loaded topic={} reason=[{}]",
            topic.name,
            e.getMessage());
      }
    }
  }

  private SchemasFollower.Snapshot sync() throws IOException {
    SchemasFollower.Snapshot snapshot = follower.sync();
    if (!snapshot.exists() && snapshot.state().lacksIds()) {
      sharedAtMs = clock.monotonicMs() + SHARING_MS;
    }
    return snapshot;
  }

  /** Puts the highest id back into a topic that has lost it, for the nodes that never saw it. */
  private void shareMaxId(SchemasFollower.Snapshot snapshot) {
    if (!snapshot.exists() || !snapshot.state().lacksIds()) {
      return;
    }
    try {
      RegistryChange<?> change = new RegistryChange<>(snapshot.state().maxIdRecords(), false, true);
      checkWritable(change, false);
      topic.append(
          snapshot.offset(), snapshot.sequence(), change.records(), "max-id".getBytes(UTF_8));
    } catch (IOException | RegistryException e) {
      log.debug("Cannot store the highest id until a later refresh reason={}", e.getMessage());
    }
  }

  /** Completes the records of release 0.3, so that Confluent's registry finds their schemas. */
  private void repair(SchemasFollower.Snapshot snapshot) {
    if (clock.monotonicMs() < repairAtMs || snapshot.state().encryptedSubject() != null) {
      return;
    }
    try {
      RegistryChange<?> change = new RegistryChange<>(snapshot.state().repairs(), false, true);
      if (!change.records().isEmpty()) {
        checkWritable(change, false);
        topic.append(
            snapshot.offset(), snapshot.sequence(), change.records(), "repair".getBytes(UTF_8));
      }
    } catch (IOException | RegistryException e) {
      repairAtMs = clock.monotonicMs() + REPAIR_RETRY_MS;
      log.debug("Cannot complete older records until a later refresh reason={}", e.getMessage());
    }
  }

  /**
   * Decides on the current state, and commits the decision. Blocks until this node's state has it.
   *
   * @param decide may be called several times
   * @throws RegistryException from the decision, or if the topic is not usable in time
   */
  public <T> T run(Function<RegistryState, RegistryChange<T>> decide, long arrivalMs) {
    long deadlineMs = arrivalMs + (arrivalMs < createdAtMs ? CREATION_TIMEOUT_MS : TIMEOUT_MS);
    byte[] writeId = UUID.randomUUID().toString().getBytes(UTF_8);
    follower.await(writeId);
    RegistryChange<T> sent = null;
    long sentAtOffset = -1;
    boolean checked = false;
    boolean creates = false;
    String reason = "it is being loaded, or too many requests are waiting for it";
    for (int failures = 0; sent != null || clock.monotonicMs() < deadlineMs; ) {
      try {
        SchemasFollower.Snapshot snapshot = sync();
        if (sent != null && follower.awaitedOffset() >= 0) {
          if (follower.awaitedOffset() == sentAtOffset) {
            return sent.result();
          }
          reason = "another registry wrote to it at the same time. Stop that registry";
          break;
        } else if (sent != null && clock.monotonicMs() >= deadlineMs) {
          break;
        }
        RegistryChange<T> change = decide(decide, snapshot.state(), arrivalMs);
        if (change.records().isEmpty()) {
          return change.result();
        } else if (!leaderEligible && snapshot.sequence() == null) {
          throw new RegistryException(
              RegistryException.NOT_PERMITTED,
              "This registry has leader.eligibility=false, and topic %s may be a mirror. Make the first change through a standalone registry without that setting, or remove it"
                  .formatted(topic.name));
        } else if (!snapshot.exists()) {
          checkTopicName();
          deadlineMs = arrivalMs + CREATION_TIMEOUT_MS;
          creates = true;
          topic.create();
          throw new IOException("it is being created");
        } else if (clock.monotonicMs() < sharedAtMs) {
          throw new IOException("it was lost, and the other nodes may know higher ids");
        }
        checkWritable(change, checked);
        checked = true;
        if (snapshot.offset() == 0) {
          // A leader that knows no conditional appends accepts this offset from anyone.
          topic.append(0, null, List.of(RegistryChange.NOOP), SchemasTopic.START);
        } else {
          sent = change;
          sentAtOffset = snapshot.offset();
          topic.append(sentAtOffset, snapshot.sequence(), change.records(), writeId);
        }
      } catch (IOException e) {
        reason = e.getMessage();
        if (!backOff(++failures) || clock.monotonicMs() >= deadlineMs) {
          break;
        }
      } finally {
        if (creates) {
          createdAtMs = clock.monotonicMs();
        }
      }
    }
    throw new RegistryException(
        sent == null ? RegistryException.STORE_FAILED : RegistryException.STORE_TIMEOUT,
        "The registry cannot use topic %s: %s%s"
            .formatted(
                topic.name, reason, sent == null ? "" : ". The change may still take effect"));
  }

  private <T> RegistryChange<T> decide(
      Function<RegistryState, RegistryChange<T>> decide, RegistryState state, long arrivalMs)
      throws IOException {
    try {
      return decide.apply(state);
    } catch (RegistryException refusal) {
      if (mayLackTopic(refusal) && clock.monotonicMs() < arrivalMs + METADATA_LAG_MS) {
        throw new IOException("it does not exist", refusal);
      }
      throw refusal;
    }
  }

  /**
   * Returns whether an id may be unknown only because this broker has yet to learn of the topic.
   */
  public boolean mayLackTopic(RegistryException refusal) {
    SchemasFollower.Snapshot snapshot = follower.snapshot();
    return refusal.code() == RegistryException.NO_SCHEMA
        && (snapshot == null || !snapshot.exists());
  }

  /** Refuses to begin a second topic, whose schemas would vanish when a typo is corrected. */
  private void checkTopicName() throws IOException {
    String last = follower.lastTopic();
    if (!last.isEmpty() && !last.equals(topic.name) && topic.exists(last)) {
      throw new RegistryException(
          RegistryException.STORE_FAILED,
          "Topic %s does not exist, and this node's schemas are in %s. Correct castellan.schema.registry.topic. To begin anew instead, create the topic with one partition and cleanup.policy=compact"
              .formatted(topic.name, last));
    }
  }

  private void checkWritable(RegistryChange<?> change, boolean askedBrokers) throws IOException {
    Long foreignMs = follower.foreignWriteMs();
    if (foreignMs != null && clock.monotonicMs() - foreignMs < FOREIGN_QUIET_MS) {
      throw anotherRegistry(
          "has written to it in the last " + FOREIGN_QUIET_MS / 1000 + " seconds");
    } else if (askedBrokers) {
      return;
    }
    String host = topic.memberOf(group);
    if (host != null) {
      throw anotherRegistry("is a member of group " + group + ", from " + host.replace("/", ""));
    }
    String problem = topic.problem();
    if (problem != null) {
      throw new RegistryException(RegistryException.STORE_FAILED, problem);
    }
    long bytes = 0;
    for (RegistryChange.Entry record : change.records()) {
      bytes += record.value() == null ? 0 : record.value().length;
    }
    if (change.grows() && !budget.admitsNew(StateKind.SCHEMAS, bytes)) {
      throw new RegistryException(
          RegistryException.STORE_FAILED,
          "The heap has no room for more schemas. Raise -Xmx. Deleting schemas permanently also makes room, but records that use them become unreadable");
    }
  }

  private RegistryException anotherRegistry(String evidence) {
    return new RegistryException(
        RegistryException.NOT_PERMITTED,
        "This registry does not write to topic %s while another registry uses it, and one %s. Stop that registry"
            .formatted(topic.name, evidence));
  }

  /** Waits for a random time, so that competing nodes take turns. Returns false once closed. */
  private boolean backOff(int failures) {
    try {
      int delayMs = ThreadLocalRandom.current().nextInt(Math.min(MAX_BACKOFF_MS, 3 * failures));
      return !closed.await(delayMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Override
  public void close() {
    closed.countDown();
    topic.close();
    follower.close();
  }
}
