package io.castellan.server.kafka.sharehost;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.group.share.GroupStates;
import io.castellan.server.kafka.share.ShareKey;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Initializes and deletes share partition state on behalf of share groups. Thread-safe. */
public final class StateBeginnings implements GroupStates {
  private static final Logger log = LoggerFactory.getLogger(StateBeginnings.class);

  private final StateStore store;
  private final Epochs epochs;
  private final BiConsumer<String, Set<TopicIdPartition>> whenBegun;
  private final BiConsumer<String, Set<TopicIdPartition>> whenEnded;

  /** Looks up the current epoch of a share group. */
  public interface Epochs {
    /**
     * Looks up a group's current epoch.
     *
     * @param answer called on any thread; never called if this broker does not coordinate the group
     */
    void ask(String groupId, IntConsumer answer);
  }

  /**
   * Creates an initializer.
   *
   * @param epochs looks up the epochs of the groups that this broker coordinates
   * @param whenBegun receives the initialized partitions of a group, on any thread
   * @param whenEnded receives the partitions whose state was deleted, on any thread
   */
  public StateBeginnings(
      StateStore store,
      Epochs epochs,
      BiConsumer<String, Set<TopicIdPartition>> whenBegun,
      BiConsumer<String, Set<TopicIdPartition>> whenEnded) {
    this.store = store;
    this.epochs = epochs;
    this.whenBegun = whenBegun;
    this.whenEnded = whenEnded;
  }

  @Override
  public void begin(String groupId, int stateEpoch, Map<TopicIdPartition, Long> startOffsets) {
    tell(
        groupId,
        startOffsets.keySet(),
        (key, partition, answer) ->
            begin(key, stateEpoch, startOffsets.getOrDefault(partition, -1L), answer),
        whenBegun);
  }

  /**
   * Initializes one share partition.
   *
   * <p>State with a higher epoch may exist. If the group has reached that epoch, the state is its
   * own and this request was merely late. Otherwise it was left by an earlier group with the same
   * id, and is deleted first. If another broker now coordinates the group, nothing is done.
   */
  void begin(ShareKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> answer) {
    store.initialize(
        key,
        stateEpoch,
        startOffset,
        error -> {
          if (error == ErrorCode.FENCED_STATE_EPOCH) {
            judge(key, () -> beginAnew(key, stateEpoch, startOffset, answer), answer);
          } else {
            answer.accept(error);
          }
        });
  }

  private void judge(ShareKey key, Runnable ifForeign, Consumer<ErrorCode> answer) {
    store.summary(
        key,
        (error, there) -> {
          if (error != ErrorCode.NONE) {
            answer.accept(error);
            return;
          }
          epochs.ask(
              key.groupId(),
              epoch -> {
                if (there.stateEpoch() > epoch) {
                  ifForeign.run();
                } else {
                  answer.accept(ErrorCode.NONE);
                }
              });
        });
  }

  private void beginAnew(
      ShareKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> answer) {
    store.delete(
        key,
        deleted -> {
          if (deleted == ErrorCode.NONE) {
            store.initialize(key, stateEpoch, startOffset, answer);
          } else {
            answer.accept(deleted);
          }
        });
  }

  @Override
  public void end(String groupId, Set<TopicIdPartition> partitions) {
    tell(groupId, partitions, (key, partition, answer) -> store.delete(key, answer), whenEnded);
  }

  private interface Question {
    void ask(ShareKey key, TopicIdPartition partition, Consumer<ErrorCode> answer);
  }

  /**
   * Runs the operation for each partition and, once all have completed, reports those that
   * succeeded.
   */
  private static void tell(
      String groupId,
      Set<TopicIdPartition> partitions,
      Question question,
      BiConsumer<String, Set<TopicIdPartition>> whenDone) {
    Set<TopicIdPartition> done = ConcurrentHashMap.newKeySet();
    if (partitions.isEmpty()) {
      whenDone.accept(groupId, done);
    }
    AtomicInteger left = new AtomicInteger(partitions.size());
    for (TopicIdPartition partition : partitions) {
      ShareKey key = new ShareKey(groupId, partition.topicId(), partition.partition());
      question.ask(
          key,
          partition,
          error -> {
            if (error == ErrorCode.NONE) {
              done.add(partition);
            } else {
              log.debug(
                  "Failed to initialize or delete share partition state key={} error={}",
                  key,
                  error);
            }
            if (left.decrementAndGet() == 0) {
              whenDone.accept(groupId, done);
            }
          });
    }
  }
}
