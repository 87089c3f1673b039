package io.castellan.server.amqp.frontend;

import org.jspecify.annotations.Nullable;

/** The counts of a channel, or of a vhost on one event loop. Only that loop writes them. */
public final class ChannelCounters {
  /** In the order of {@link ConnectionInfo.Traffic}. */
  public enum Kind {
    PUBLISH,
    CONFIRM,
    RETURN_UNROUTABLE,
    DROP_UNROUTABLE,
    DELIVER,
    DELIVER_NO_ACK,
    GET,
    GET_NO_ACK,
    GET_EMPTY,
    REDELIVER,
    ACK
  }

  private final long[] counts = new long[Kind.values().length];
  private final @Nullable ChannelCounters total;

  /** Creates counters that also add to a total, which then never falls when a channel closes. */
  ChannelCounters(@Nullable ChannelCounters total) {
    this.total = total;
  }

  @SuppressWarnings("EnumOrdinal")
  public void add(Kind kind) {
    counts[kind.ordinal()]++;
    if (total != null) {
      total.add(kind);
    }
  }

  public ConnectionInfo.Traffic snapshot() {
    long[] c = counts;
    return new ConnectionInfo.Traffic(
        c[0], c[1], c[2], c[3], c[4], c[5], c[6], c[7], c[8], c[9], c[10]);
  }
}
