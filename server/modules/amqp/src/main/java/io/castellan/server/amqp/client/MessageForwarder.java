package io.castellan.server.amqp.client;

import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.Content;
import io.castellan.amqp.protocol.Method;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Publishes messages from the source to the target, in batches, and acknowledges at the source
 * exactly those that the target confirms.
 */
public final class MessageForwarder {
  public static final int MAX_BATCH = 256;

  /** The most messages that the source can have without an acknowledgement. */
  public static final int PREFETCH = 2 * MAX_BATCH;

  /** Takes the acknowledgements for the source. */
  public interface Acknowledger {
    /** Takes the tags of a batch's confirmed messages, in order, and whether those are all. */
    void ack(List<Long> deliveryTags, boolean all);
  }

  private final Acknowledger source;
  private final AmqpLink target;

  /** The source's delivery tags of this batch. */
  private final List<Long> batch = new ArrayList<>();

  private long published;
  private long moved;
  private long refused;

  /**
   * The target's channel must be in confirm mode, with nothing published yet. One acknowledgement
   * may cover all lower tags, so no earlier message may be left out.
   */
  public MessageForwarder(AmqpLink source, AmqpLink target) {
    this(source::ack, target);
  }

  public MessageForwarder(Acknowledger source, AmqpLink target) {
    this.source = source;
    this.target = target;
  }

  /** Adds a message to the batch. It must reach a queue. */
  public void forward(long deliveryTag, String exchange, String routingKey, Content content)
      throws IOException {
    forward(deliveryTag, new BasicMethod.Publish(exchange, routingKey, true, false), content);
  }

  public void forward(long deliveryTag, BasicMethod.Publish method, Content content)
      throws IOException {
    if (content.body().length > target.maxBodyBytes()) {
      // The target would close the channel, and so drop the confirms of the earlier messages.
      settle();
      throw new RefusedException(
          "a message has %d bytes, but %s takes at most %d. Raise its max_message_size, or its memory"
              .formatted(content.body().length, target, target.maxBodyBytes()));
    }
    batch.add(deliveryTag);
    published++;
    target.publish(method, content);
  }

  /**
   * Ends the batch.
   *
   * @throws RefusedException unless the target took all of it
   */
  public void settle() throws IOException {
    if (!trySettle()) {
      throw new RefusedException(
          target + " rejected messages, as it does when a queue is at its length limit");
    }
  }

  /** Ends the batch, and returns false if the target rejected some. They may be sent again. */
  public boolean trySettle() throws IOException {
    long refusedBefore = refused;
    BitSet confirmed = new BitSet();
    try {
      awaitConfirms(confirmed);
    } finally {
      if (!confirmed.isEmpty()) {
        source.ack(
            confirmed.stream().mapToObj(batch::get).toList(),
            confirmed.cardinality() == batch.size());
      }
      moved += confirmed.cardinality();
      batch.clear();
    }
    return refused == refusedBefore;
  }

  private void awaitConfirms(BitSet confirmed) throws IOException {
    BitSet pending = new BitSet();
    pending.set(0, batch.size());
    while (!pending.isEmpty()) {
      Method method = target.receive().method();
      if (method instanceof BasicMethod.Ack ack) {
        confirmed.or(take(pending, ack.deliveryTag(), ack.multiple()));
      } else if (method instanceof BasicMethod.Nack nack) {
        refused += take(pending, nack.deliveryTag(), nack.multiple()).cardinality();
      } else if (method instanceof BasicMethod.Return) {
        // A return precedes its message's confirm, so those that came before are sound.
        throw new RefusedException("the queue was deleted in " + target);
      }
    }
  }

  /** Removes and returns the pending messages that a confirm covers. */
  private BitSet take(BitSet pending, long sequence, boolean multiple) {
    BitSet covered = new BitSet();
    long index = sequence - 1 - (published - batch.size());
    if (index >= 0 && index < batch.size()) {
      covered.set(multiple ? 0 : (int) index, (int) index + 1);
    }
    covered.and(pending);
    pending.andNot(covered);
    return covered;
  }

  public int batchSize() {
    return batch.size();
  }

  public long moved() {
    return moved;
  }

  /** Returns at most how many messages both servers have after this failure. */
  public long duplicates(IOException failure) {
    // A lost connection may also have lost acknowledgements.
    return failure instanceof RefusedException
        ? published - moved - refused
        : Math.min(published, PREFETCH);
  }
}
