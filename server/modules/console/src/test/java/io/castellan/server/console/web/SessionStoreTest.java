package io.castellan.server.console.web;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.server.lane.ManualClock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SessionStoreTest {
  private final ManualClock clock = new ManualClock();
  private final SessionStore store = new SessionStore(clock);
  private final List<String> closed = new ArrayList<>();

  @Test
  void idleSessionExpiresAndClosesItsConnections() {
    add("idle");
    add("active");
    clock.advanceMs(SessionStore.IDLE_TIMEOUT_MS);
    assertNotNull(store.find("active"));
    clock.advanceMs(1);

    assertNull(store.find("idle"));
    assertEquals(List.of("idle"), closed);
  }

  @Test
  void activeSessionExpiresAtItsMaximumLifetime() {
    add("active");
    for (long age = 0; age < SessionStore.MAX_LIFETIME_MS; age += SessionStore.IDLE_TIMEOUT_MS) {
      clock.advanceMs(SessionStore.IDLE_TIMEOUT_MS);
      assertNotNull(store.find("active"));
    }
    clock.advanceMs(1);

    assertNull(store.find("active"));
  }

  @Test
  void leastRecentlyUsedSessionIsClosedWhenThereAreTooMany() {
    for (int i = 0; i < SessionStore.MAX_SESSIONS; i++) {
      add("session " + i);
    }
    assertNotNull(store.find("session 0"));

    add("one more");

    assertEquals(List.of("session 1"), closed);
  }

  @Test
  void userWithManySessionsDoesNotEvictAnotherUser() {
    add("alice");
    for (int i = 0; i < SessionStore.MAX_SESSIONS; i++) {
      add("script " + i, "script");
    }

    assertNotNull(store.find("alice"));
    assertEquals(List.of("script 0"), closed);
  }

  private void add(String key) {
    add(key, key);
  }

  private void add(String key, String user) {
    UserSession session = new UserSession(user, null, true, "token");
    session.attachment(AutoCloseable.class, () -> () -> closed.add(key));
    store.add(key, session);
  }
}
