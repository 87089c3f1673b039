package io.castellan.server.amqp.wire;

/**
 * What a node understands. A release that adds a {@link WireId}, or a behaviour that other nodes
 * rely on, adds a level. Each level includes those below it.
 */
public final class FormatLevel {
  /** A node that does not state its level. */
  public static final int BASE = 0;

  /** The first level that reads {@link Tagged} fields. */
  public static final int TAGGED = 1;

  /** The first level whose definitions have snapshots and unlogged periods. */
  public static final int SNAPSHOTS = 2;

  /** The first level whose queues can be scanned. */
  public static final int SCANS = 3;

  /** The first level with client state, shared bindings and the origins of messages. */
  public static final int CLIENT_STATE = 4;

  public static final int CURRENT = CLIENT_STATE;

  private FormatLevel() {}
}
