package io.castellan.server.lifecycle;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CloserTest {
  private final Closer stack = new Closer();
  private final List<String> closed = new ArrayList<>();

  @Test
  void closesResourcesInReverseOrderEvenIfOneThrows() {
    stack.add(() -> closed.add("first"));
    stack.add(() -> {
      throw new IOException("disk failed");
    });
    stack.add(() -> closed.add("last"));

    stack.close();
    stack.close();

    assertEquals(List.of("last", "first"), closed);
  }

  @Test
  void doesNotCloseResourceThatIsStillInUseButClosesTheOthers() {
    stack.add(() -> closed.add("socket"));
    stack.addUnlessInUse(() -> closed.add("hung files"), () -> true);
    stack.addUnlessInUse(() -> closed.add("files"), () -> !closed.contains("writer"));
    stack.add(() -> closed.add("writer"));

    stack.close();

    assertEquals(List.of("writer", "files", "socket"), closed);
  }

  @Test
  void clearsInterruptFlagWhileClosingResourcesAndRestoresItAfterwards() {
    stack.add(() -> closed.add("interrupted=" + Thread.currentThread().isInterrupted()));
    Thread.currentThread().interrupt();

    stack.close();

    assertTrue(Thread.interrupted());
    assertEquals(List.of("interrupted=false"), closed);
  }
}
