package io.castellan.server.kafka.txn.core;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ProducerIdManagerTest {
  private final ArrayDeque<Consumer<@Nullable ProducerIdBlock>> blockRequests = new ArrayDeque<>();
  private final ProducerIdManager ids = new ProducerIdManager(Runnable::run, blockRequests::add);
  private final List<@Nullable Long> allocated = new ArrayList<>();

  @Test
  void allocatesEachIdOnceInOrderAndPrefetchesNextBlock() {
    ids.next(allocated::add);
    blockRequests.remove().accept(new ProducerIdBlock(5000, 5999));
    for (int i = 1; i < 900; i++) {
      ids.next(allocated::add);
    }
    assertEquals(1, blockRequests.size(), "a block is reserved before the current one is used up");
    for (int i = 900; i < 1000; i++) {
      ids.next(allocated::add);
    }
    assertEquals(1000, allocated.size());
    ids.next(allocated::add);
    assertEquals(1000, allocated.size(), "no id is allocated before its block is reserved");

    blockRequests.remove().accept(new ProducerIdBlock(7000, 7999));

    for (int i = 0; i < 1000; i++) {
      assertEquals(5000L + i, allocated.get(i));
    }
    assertEquals(7000L, allocated.get(1000));
    assertEquals(0, blockRequests.size());
  }

  @Test
  void requestsFailWhenProducerIdBlockIsUnavailableButLaterRequestSucceeds() {
    ids.next(allocated::add);
    ids.next(allocated::add);
    assertEquals(1, blockRequests.size());
    blockRequests.remove().accept(null);
    assertEquals(2, allocated.size());
    assertEquals(null, allocated.get(1));

    ids.next(allocated::add);
    blockRequests.remove().accept(new ProducerIdBlock(0, 999));
    assertEquals(0L, allocated.get(2));
  }
}
