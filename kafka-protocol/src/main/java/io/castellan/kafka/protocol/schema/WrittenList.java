package io.castellan.kafka.protocol.schema;

import java.util.AbstractList;

/**
 * A list-valued message field that writes its own elements instead of leaving that to the message
 * codec. This lets data that is the same in many responses be cached in encoded form. It otherwise
 * behaves as an ordinary list.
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
