package io.castellan.server.amqp.catalog;

import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definitions;

/** A number that the definitions record about their own log, as an internal parameter. */
enum CatalogMark {
  /** Where the last complete snapshot begins. */
  SNAPSHOT("snapshot"),
  /** Where the current unlogged period began, which identifies it. */
  PERIOD("unlogged-period"),
  /** The last period whose definitions could not be recalled. */
  LOST_PERIOD("lost-period"),
  /** The {@link LiveRecords#checksum} at the end of a batch. Only the log has it. */
  CHECKSUM("checksum");

  /** Every term begins with a record, so neither a snapshot nor a period begins here. */
  static final long NONE = 0;

  private static final String COMPONENT = "catalog";

  private final String label;

  CatalogMark(String label) {
    this.label = label;
  }

  Definition.Key key() {
    return Parameter.key(Parameter.INTERNAL, COMPONENT, label);
  }

  Change set(long offset) {
    return new Change.Put(of(offset));
  }

  Parameter of(long value) {
    return new Parameter(Parameter.INTERNAL, COMPONENT, label, Long.toString(value));
  }

  long in(Definitions definitions) {
    return definitions.get(key()) instanceof Parameter mark ? Long.parseLong(mark.json()) : NONE;
  }
}
