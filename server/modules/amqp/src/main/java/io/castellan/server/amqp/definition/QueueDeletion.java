package io.castellan.server.amqp.definition;

import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Queue;
import java.util.List;

/**
 * The record on which a shard deletes a durable queue's messages. It stays in the definitions until
 * the shard's log has it. It is stored as an internal parameter, which every release can read.
 *
 * @param nameHash tells the queue from one that had its id in definitions that were lost
 */
public record QueueDeletion(String shard, long queue, int nameHash) {
  private static final String COMPONENT = "deleted-queue";

  public static QueueDeletion of(Queue queue) {
    return of(queue.shard(), queue.id(), queue.vhost(), queue.name());
  }

  public static QueueDeletion of(ShardId shard, long queue, String vhost, String name) {
    return new QueueDeletion(shard.toString(), queue, List.of(vhost, name).hashCode());
  }

  /** Returns the records for a shard. */
  public static List<QueueDeletion> all(Definitions definitions, ShardId shard) {
    return definitions.notes(COMPONENT + ":" + shard).stream()
        .map(stored ->
            new QueueDeletion(
                shard.toString(), Long.parseLong(stored.name()), Integer.parseInt(stored.json())))
        .toList();
  }

  public Parameter stored() {
    return new Parameter(
        Parameter.INTERNAL,
        COMPONENT + ":" + shard,
        Long.toString(queue),
        Integer.toString(nameHash));
  }
}
