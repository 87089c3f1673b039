package io.castellan.server.zk.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ZooFlush;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CompanyTest {
  private static final long FORCE = TimeUnit.MICROSECONDS.toNanos(200);

  private long nowNanos = Long.MAX_VALUE - 1_000_000; // a monotonic clock may overflow

  @Test
  void singleSynchronousClientNeverWaits() {
    Company company = new Company(ZooFlush.STOCK);
    for (int i = 0; i < 1000; i++) {
      assertEquals(0, company.waitNanos(1, nowNanos));
      company.onAppended();
      force(company, FORCE, 0);
    }
  }

  @Test
  void concurrentWritesWaitForThreeFsyncDurations() {
    Company company = new Company(ZooFlush.STOCK);
    meet(company, FORCE);
    long waitNanos = company.waitNanos(2, nowNanos);
    assertTrue(Math.abs(waitNanos - 3 * FORCE) < FORCE / 10, "" + waitNanos);
    assertEquals(waitNanos - 100_000, company.waitNanos(2, nowNanos + 100_000));
    assertTrue(company.waitNanos(2, nowNanos + 3 * FORCE) <= 0);
    assertEquals(0, company.waitNanos(Company.ENOUGH, nowNanos));
  }

  @Test
  void capsDelayOnSlowDisk() {
    Company company = new Company(ZooFlush.STOCK);
    meet(company, 100 * FORCE);
    assertEquals(Company.MOST_NANOS, company.waitNanos(2, nowNanos));
  }

  @Test
  void stopsDelayingSoonAfterConcurrencyEnds() {
    Company company = new Company(ZooFlush.STOCK);
    meet(company, FORCE);
    int waited = 0;
    while (company.waitNanos(1, nowNanos) > 0) {
      company.onAppended();
      force(company, FORCE, 0);
      waited++;
    }
    assertTrue(waited < 50, "" + waited);
  }

  /** Matches Apache ZooKeeper with flushDelay=12 and maxBatchSize=100. */
  @Test
  void honorsConfiguredFlushDelayAndMaxBatchSize() {
    Company company = new Company(new ZooFlush(12, 4, 100));
    company.onAppended();
    force(company, FORCE, 0);
    assertEquals(TimeUnit.MILLISECONDS.toNanos(4), company.waitNanos(1, nowNanos));
    long laterNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(11);
    assertEquals(TimeUnit.MILLISECONDS.toNanos(1), company.waitNanos(99, laterNanos));
    assertEquals(0, company.waitNanos(100, nowNanos));
    assertEquals(0, company.waitNanos(1, nowNanos + TimeUnit.MILLISECONDS.toNanos(12)));
    assertFalse(company.isFull(99));
    assertTrue(company.isFull(100));
  }

  private void meet(Company company, long tookNanos) {
    for (int i = 0; i < 200; i++) {
      company.onAppended();
      force(company, tookNanos, 1);
    }
  }

  private void force(Company company, long tookNanos, int queued) {
    nowNanos += tookNanos;
    company.onForced(tookNanos, queued, nowNanos);
  }
}
