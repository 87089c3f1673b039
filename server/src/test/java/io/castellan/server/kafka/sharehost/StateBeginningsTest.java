package io.castellan.server.kafka.sharehost;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.state.StateSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Tests the initialization of a share partition whose stored state has a higher epoch. */
class StateBeginningsTest {
  private static final TopicIdPartition PARTITION = new TopicIdPartition(new Uuid(1, 2), 0);

  private final List<String> done = new ArrayList<>();
  private final List<Set<TopicIdPartition>> begun = new ArrayList<>();
  private int storedEpoch = 5;

  /** A persister that holds the state of a single share partition. */
  private final class OneState extends FreshState {
    @Override
    public void initialize(
        ShareKey key, int stateEpoch, long startOffset, Consumer<ErrorCode> answer) {
      if (stateEpoch < storedEpoch) {
        answer.accept(ErrorCode.FENCED_STATE_EPOCH);
      } else {
        done.add("initialized at epoch " + stateEpoch);
        answer.accept(ErrorCode.NONE);
      }
    }

    @Override
    public void delete(ShareKey key, Consumer<ErrorCode> answer) {
      done.add("deleted");
      storedEpoch = -1;
      answer.accept(ErrorCode.NONE);
    }

    @Override
    public void summary(ShareKey key, BiConsumer<ErrorCode, StateSummary> answer) {
      answer.accept(ErrorCode.NONE, new StateSummary(storedEpoch, 0, 70, 0));
    }
  }

  private void begin(StateBeginnings.Epochs epochs) {
    new StateBeginnings(
            new OneState(), epochs, (group, partitions) -> begun.add(partitions), (group, p) -> {})
        .begin("g", 2, Map.of(PARTITION, -1L));
  }

  @Test
  void replacesStateLeftByEarlierGroupWithSameId() {
    begin((group, answer) -> answer.accept(3));

    assertEquals(List.of("deleted", "initialized at epoch 2"), done);
    assertEquals(List.of(Set.of(PARTITION)), begun);
  }

  @Test
  void keepsStateInitializedByLaterRequestOfSameGroup() {
    begin((group, answer) -> answer.accept(5));

    assertEquals(List.of(), done);
    assertEquals(List.of(Set.of(PARTITION)), begun);
  }

  @Test
  void formerCoordinatorDeletesNothing() {
    begin((group, answer) -> {});

    assertEquals(List.of(), done);
    assertEquals(List.of(), begun);
  }
}
