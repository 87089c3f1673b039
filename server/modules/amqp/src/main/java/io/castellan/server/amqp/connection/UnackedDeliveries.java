package io.castellan.server.amqp.connection;

import static java.util.Objects.requireNonNull;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.frontend.ChannelCounters;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.relay.QueueClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The deliveries of a channel that are not acknowledged yet, by delivery tag.
 *
 * <p>Invariant: a delivery is either in {@link #entries} or in the open transaction until its
 * receipt is settled, which happens once. A closing channel rolls back before it requeues, so
 * deliveries with uncommitted acks are requeued too.
 */
final class UnackedDeliveries {
  /** The heap of a delivery here and in its session. */
  private static final int ENTRY_BYTES = 200;

  /**
   * A delivery.
   *
   * @param limited whether it counts towards the global prefetch limit
   */
  private record Entry(
      long tag, QueueClient.Receipt receipt, boolean limited, long sinceMs, long timeoutMs) {}

  private record Settled(Entry entry, Outcome outcome) {}

  private final AmqpChannel channel;
  private final GlobalPrefetch global;
  private final TreeMap<Long, Entry> entries = new TreeMap<>();

  /** What the open transaction has settled. Null unless the channel is transactional. */
  private @Nullable List<Settled> transaction;

  UnackedDeliveries(AmqpChannel channel, GlobalPrefetch global) {
    this.channel = channel;
    this.global = global;
  }

  int size() {
    return entries.size();
  }

  boolean isTransactional() {
    return transaction != null;
  }

  int uncommitted() {
    return transaction == null ? 0 : transaction.size();
  }

  void add(long tag, QueueClient.Receipt receipt, boolean limited, long timeoutMs) {
    entries.put(
        tag, new Entry(tag, receipt, limited, channel.connection.client.nowMs(), timeoutMs));
    channel.connection.client.input.keep(ENTRY_BYTES, false);
  }

  void settle(long tag, boolean multiple, Outcome outcome) {
    boolean all = multiple && tag == 0;
    if (!all && !entries.containsKey(tag)) {
      throw new AmqpException(
          ReplyCode.PRECONDITION_FAILED, "unknown delivery tag " + Long.toUnsignedString(tag));
    } else if (!multiple) {
      settle(requireNonNull(entries.remove(tag)), outcome);
    }
    while (multiple && !entries.isEmpty() && (all || entries.firstKey() <= tag)) {
      settle(entries.pollFirstEntry().getValue(), outcome);
    }
  }

  private void settle(Entry entry, Outcome outcome) {
    if (transaction == null) {
      send(entry, outcome, channel.core.work);
    } else {
      transaction.add(new Settled(entry, outcome));
    }
  }

  private void send(Entry entry, Outcome outcome, Confirm confirm) {
    entry.receipt.settle(outcome, confirm);
    channel.connection.client.input.keep(-ENTRY_BYTES, false);
    if (outcome == Outcome.ACK) {
      channel.counters.add(ChannelCounters.Kind.ACK);
    }
    if (entry.limited) {
      global.onSettled();
    }
  }

  void requeueAll(Outcome outcome) {
    while (!entries.isEmpty()) {
      send(entries.pollFirstEntry().getValue(), outcome, channel.core.work);
    }
  }

  void beginTransactions() {
    transaction = transaction == null ? new ArrayList<>() : transaction;
  }

  void commit(Confirm confirm) {
    // As in RabbitMQ, each run of equal outcomes is applied in the order of delivery.
    for (int from = 0, to = 1; from < requireNonNull(transaction).size(); to++) {
      if (to == transaction.size()
          || transaction.get(to).outcome != transaction.get(from).outcome) {
        transaction.subList(from, to).sort(Comparator.comparingLong(settled -> settled.entry.tag));
        from = to;
      }
    }
    transaction.forEach(settled -> send(settled.entry, settled.outcome, confirm));
    transaction.clear();
  }

  void rollBack() {
    if (transaction != null) {
      transaction.forEach(settled -> entries.put(settled.entry.tag, settled.entry));
      transaction.clear();
    }
  }

  /** Closes the channel if its oldest delivery has waited too long. */
  void checkTimeout(long nowMs) {
    Entry oldest = entries.isEmpty() ? null : entries.firstEntry().getValue();
    if (oldest != null && nowMs - oldest.sinceMs > oldest.timeoutMs) {
      channel.fail(channel.core.ackTimeout(oldest.timeoutMs), 0, 0);
    }
  }
}
