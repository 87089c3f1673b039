package io.castellan.kafka.protocol.schema;

import java.util.AbstractList;

/**
 * A list in a message that serializes its own elements, for data that is the same in many responses
 * and is cached in encoded form. It otherwise behaves as an ordinary list.
 *
 * @param <E> the element type
 */
public abstract class WrittenList<E> extends AbstractList<E> {

  /**
   * Writes the elements, without the array length, exactly as the enclosing message's codec would
   * at the version being written.
   */
  protected abstract void writeElements(WireWriter out);
}
