package io.castellan.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class AwaitTest {
  private final IOException refused = new IOException("refused");
  private int attempts;

  @Test
  void untilOutlastsExceptionsButNotFailedAssertions() {
    Await.until("a connection", this::connect);
    assertEquals(3, attempts);
    Await.Condition wrong =
        () -> {
          throw new AssertionError();
        };
    assertThrows(AssertionError.class, () -> Await.until("nothing", wrong));
  }

  @Test
  void strictlyFailsOnTheFirstException() {
    assertSame(
        refused,
        assertThrows(AssertionError.class, () -> Await.strictly(this::connect)).getCause());
  }

  @Test
  void eventuallyOutlastsBoth() {
    Await.eventually(() -> assertFalse(connect() && attempts < 5));
    assertEquals(5, attempts);
  }

  @Test
  void timeoutHasTheLastFailure() {
    Exception timeout =
        assertThrows(
            IllegalStateException.class,
            () -> Await.until("a connection", Duration.ZERO, this::connect));
    assertSame(refused, timeout.getCause());
  }

  @Test
  void interruptInsideTheConditionEndsTheWait() {
    Await.Condition interrupted =
        () -> {
          attempts++;
          throw new InterruptedException();
        };
    assertThrows(IllegalStateException.class, () -> Await.until("nothing", interrupted));
    assertTrue(Thread.interrupted());
    assertEquals(1, attempts);
  }

  private boolean connect() throws IOException {
    if (++attempts < 3) {
      throw refused;
    }
    return true;
  }
}
