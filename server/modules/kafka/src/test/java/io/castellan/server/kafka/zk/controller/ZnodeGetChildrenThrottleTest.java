package io.castellan.server.kafka.zk.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import org.junit.jupiter.api.Test;

final class ZnodeGetChildrenThrottleTest {
  private final ManualClock clock = new ManualClock();
  private final Lane lane = new Lane("controller", 8, clock, (failed, cause) -> {});
  private final ZnodeGetChildrenThrottle throttle = new ZnodeGetChildrenThrottle(lane, this::list);
  private int children;
  private int lastListed;
  private int listings;
  private long namesListed;

  @Test
  void znodeWithFewChildrenIsListedWithoutDelay() {
    for (int i = 1; i < 1000; i++) {
      addChild();
      assertEquals(i, lastListed);
    }
  }

  @Test
  void totalListingCostGrowsLinearlyWithNumberOfChildZnodes() {
    for (int i = 0; i < 50_000; i++) {
      addChild();
      advanceMs(1);
    }
    assertTrue(namesListed < 50L * children, namesListed + " names were listed");

    advanceMs(1500);
    assertEquals(children, lastListed, "the last change is listed when the pause ends");
  }

  @Test
  void flushListsChildrenOnlyIfListingWasPostponed() {
    children = 5000;
    addChild();
    addChild();
    assertFalse(throttle.flush());
    addChild();
    assertEquals(2, listings);

    assertTrue(throttle.flush());
    assertEquals(children, lastListed);
    advanceMs(1000);
    assertEquals(3, listings);
  }

  private void addChild() {
    children++;
    throttle.request();
  }

  private void advanceMs(int ms) {
    clock.advanceMs(ms);
    lane.runOnce();
  }

  private void list() {
    listings++;
    lastListed = children;
    namesListed += children;
    throttle.onListed(children);
  }
}
