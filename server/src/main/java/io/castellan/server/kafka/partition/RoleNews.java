package io.castellan.server.kafka.partition;

import io.castellan.server.lane.Lane;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs each partition that becomes leader or follower. Beyond 100 per second, as after a controller
 * failover, it logs only a count. Owned by a storage lane.
 */
final class RoleNews {
  private static final Logger log = LoggerFactory.getLogger(RoleNews.class);
  private static final int MOST_NAMED = 100;
  private static final int SPELL_MS = 1000;

  private final Lane lane;
  private int named;
  private int led;
  private int followed;

  RoleNews(Lane lane) {
    this.lane = lane;
  }

  void onRole(Partition partition) {
    if (named == 0) {
      lane.schedule(SPELL_MS, this::endSpell);
    }
    PartitionRole role = partition.role();
    if (named < MOST_NAMED) {
      named++;
      log.info(
          "Became {} partition={} leaderEpoch={} isr={} logStartOffset={} logEndOffset={}",
          role.leads() ? "leader" : "follower",
          partition.topicPartition(),
          role.leaderEpoch(),
          role.isr(),
          partition.view().logStartOffset(),
          partition.view().logEndOffset());
    } else if (role.leads()) {
      led++;
    } else {
      followed++;
    }
  }

  private void endSpell() {
    if (led + followed > 0) {
      log.info(
          "More partitions changed role and were not logged individually leaders={} followers={}",
          led,
          followed);
    }
    named = 0;
    led = 0;
    followed = 0;
  }
}
