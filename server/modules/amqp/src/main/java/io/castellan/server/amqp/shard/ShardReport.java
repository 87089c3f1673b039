package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.queue.QueueStats;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A shard's counts, in a size that does not depend on its idle queues.
 *
 * @param totals what the vhosts have here, each in one or more parts. They include the dead letters
 *     of queues that have ended, and not the messages of delayed-message exchanges
 * @param changed the queues whose counts have changed since the time that was asked for
 */
public record ShardReport(ShardId shard, List<Total> totals, List<Changed> changed) {
  public record Total(String vhost, int queues, QueueStats stats) {
    Total plus(int sign, Total other) {
      return new Total(vhost, queues + sign * other.queues, stats.plus(sign, other.stats));
    }
  }

  public record Changed(long queue, QueueStats stats) {}

  /** Reports queues whose changes nobody tracks, all of which therefore count as changed. */
  public static List<ShardReport> of(Definitions definitions, Map<Long, QueueStats> queues) {
    Map<ShardId, ShardReport> reports = new HashMap<>();
    queues.forEach((id, stats) -> {
      Queue queue = definitions.queue(id);
      if (queue != null && queue.type() != QueueType.DELAY) {
        ShardReport report =
            reports.computeIfAbsent(
                queue.shard(),
                shard -> new ShardReport(shard, new ArrayList<>(), new ArrayList<>()));
        report.totals.add(new Total(queue.vhost(), 1, stats));
        report.changed.add(new Changed(id, stats));
      }
    });
    return List.copyOf(reports.values());
  }
}
