package io.castellan.kafka.protocol.schema;

import java.util.AbstractList;

/**
 * A list in a Kafka message that serializes its own elements, bypassing the message codec. This
 * lets the broker cache the encoded bytes of data that is the same in many responses. In all other
 * respects it is an ordinary list.
 *
 * @param <E> the element type
 */
public abstract class WrittenList<E> extends AbstractList<E> {

  /**
   * Writes this list's elements, without the array length prefix. The bytes must be identical to
   * those that the message codec would write for the current message version.
   */
  protected abstract void writeElements(WireWriter out);
}
