package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.queue.MessageIndex.Entry;
import io.castellan.server.amqp.wire.RecordCodec;
import io.castellan.server.logs.Fragments;
import io.castellan.server.logs.RecordLog;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The stored format of a shard: each record's value is a block of entries, which are applied
 * together or not at all. A message's location is its record's offset and its entry's position.
 *
 * <p>Each message is a {@linkplain Fragments fragment}, and the other entries are one together.
 * Damage to a message therefore loses nothing else.
 */
final class Block {
  /** A block is sealed once it has this size. It is the unit in which bodies are read back. */
  static final int TARGET_BYTES = 64 * 1024;

  /**
   * A block has fewer messages than 2 to this power, because each takes more than 16 bytes and a
   * full block takes no more. {@link ShardLeader} derives unused message ids from that bound.
   */
  static final int MESSAGE_BITS = 12;

  private static final int POSITION_BITS = 20;
  private static final int VERSION = 1;

  /**
   * A message, and its entry in each of its queues. If a queue already has the id, this is a copy
   * that {@link ShardCleaner} made, and it replaces the earlier entry.
   */
  private static final int ENQUEUE = 1;

  /** A queue, an id that is a multiple of 64, and a mask of the 64 ids from there. */
  private static final int REMOVED = 2;

  private static final int DELIVERED = 3;
  private static final int RETURNED = 4;
  private static final int MARK = 5;

  // Further kinds of entry are ENQUEUEs whose count of targets is the negated kind. A release that
  // does not know a kind skips it. A new kind needs a new version of ShardSnapshot.

  /** A mask like that of REMOVED, and an index into DEATHS. */
  private static final int DIED = 1;

  private static final int NAMED = 2;
  private static final int DELETED = 3;
  private static final int RENUMBERED = 4;

  /** A queue and its {@link QueueEnd}. Without one, the queue is in service again. */
  private static final int ENDED = 5;

  /** The {@link LeaderClock}'s time. It ends each block after which the shard has messages. */
  private static final int TIME = 6;

  /** One of the {@link PublishKeys}. */
  private static final int PUBLISHED = 7;

  /** All of them, in place of the earlier ones. */
  private static final int PUBLISH_KEYS = 8;

  /** The stored code of a reason is its index. */
  static final List<DeathReason> DEATHS =
      List.of(
          DeathReason.REJECTED,
          DeathReason.EXPIRED,
          DeathReason.MAXLEN,
          DeathReason.DELIVERY_LIMIT);

  static final int TARGET_ENTRY_BYTES = 3 * Long.BYTES + 2 + Integer.BYTES;

  record Target(long queue, Entry entry) {}

  /**
   * How far a session's operations are in the log, so that a new leader skips repeated publishes.
   *
   * @param lastRejected the last publish that a length limit refused
   */
  record Mark(long session, long last, long lastRejected) {}

  record QueueName(String vhost, String name) {}

  interface Visitor {
    void enqueue(long queue, Entry entry);

    default void removed(long queue, long id) {}

    default void delivered(long queue, long id) {}

    default void returned(long queue, long id, int returns) {}

    default void mark(Mark mark) {}

    default void died(long queue, long id, DeathReason death) {}

    default void named(long queue, QueueName name) {}

    default void ended(long queue, @Nullable QueueEnd end) {}

    default void time(long timeMs) {}

    default void published(long key) {}

    default void publishKeys(long... keys) {}

    default void deleted(long queue) {}

    default void renumbered(long queue, long newQueue) {}

    /** The block was damaged, and may have had further entries that are not messages. */
    default void changesLost() {}
  }

  private Block() {}

  static long offset(long location) {
    return location >>> POSITION_BITS;
  }

  private static long location(long offset, int position) {
    return offset << POSITION_BITS | position;
  }

  /** Returns a message, or throws IllegalArgumentException if it was lost to damage. */
  static Message message(byte[] block, long location) {
    int position = (int) (location & ((1 << POSITION_BITS) - 1));
    ByteBuf in = Unpooled.wrappedBuffer(block);
    if (position >= block.length
        || block[position] != ENQUEUE
        || (Fragments.beginsAt(in, 1) && Fragments.offset(in, 1) != offset(location))) {
      throw new IllegalArgumentException(
          "the record at offset " + offset(location) + " is damaged");
    }
    in.skipBytes(position + 1);
    return Message.read(
        in.skipBytes(
            3 * Integer.BYTES + in.getInt(in.readerIndex()) * TARGET_ENTRY_BYTES + Integer.BYTES));
  }

  static boolean isSalvaged(byte[] block) {
    return block[0] == Fragments.LOST;
  }

  static void read(long offset, byte[] block, Visitor visitor) {
    ByteBuf in = Unpooled.wrappedBuffer(block);
    if (in.readByte() != VERSION && !isSalvaged(block)) {
      throw new IllegalArgumentException("a newer release wrote the record at offset " + offset);
    }
    boolean endsWithChanges = false;
    while (in.isReadable()) {
      if (Fragments.beginsAt(in, in.readerIndex())) {
        in.skipBytes(Fragments.HEADER_BYTES);
      }
      long location = location(offset, in.readerIndex());
      int type = in.readByte();
      endsWithChanges = type != ENQUEUE || in.getInt(in.readerIndex()) < 0;
      switch (type) {
        case Fragments.LOST -> {}
        case ENQUEUE -> {
          if (endsWithChanges) {
            readExtension(in, visitor);
          } else {
            readEnqueue(in, location, visitor);
          }
        }
        case REMOVED -> {
          long queue = in.readLong();
          readMask(in, id -> visitor.removed(queue, id));
        }
        case DELIVERED -> {
          long queue = in.readLong();
          readMask(in, id -> visitor.delivered(queue, id));
        }
        case RETURNED -> visitor.returned(in.readLong(), in.readLong(), in.readInt());
        case MARK -> visitor.mark(new Mark(in.readLong(), in.readLong(), in.readLong()));
        default ->
            throw new IllegalArgumentException("unknown entry " + type + " at offset " + offset);
      }
    }
    if (isSalvaged(block) && !endsWithChanges) {
      visitor.changesLost();
    }
  }

  private static void readMask(ByteBuf in, LongConsumer ids) {
    long firstId = in.readLong();
    for (long mask = in.readLong(); mask != 0; mask &= mask - 1) {
      ids.accept(firstId + Long.numberOfTrailingZeros(mask));
    }
  }

  private static void readExtension(ByteBuf block, Visitor visitor) {
    int kind = -block.readInt();
    ByteBuf in = block.readSlice(block.skipBytes(Long.BYTES).readInt());
    switch (kind) {
      case DIED -> {
        long queue = in.readLong();
        DeathReason death = DEATHS.get(in.getByte(3 * Long.BYTES));
        readMask(in, id -> visitor.died(queue, id, death));
      }
      case NAMED ->
          visitor.named(
              in.readLong(), new QueueName(RecordCodec.readString(in), RecordCodec.readString(in)));
      case ENDED -> visitor.ended(in.readLong(), in.isReadable() ? QueueEnd.read(in) : null);
      case TIME -> visitor.time(in.readLong());
      case PUBLISHED -> visitor.published(in.readLong());
      case PUBLISH_KEYS -> {
        long[] keys = new long[in.readableBytes() / Long.BYTES];
        Arrays.setAll(keys, i -> in.readLong());
        visitor.publishKeys(keys);
      }
      case DELETED -> visitor.deleted(in.readLong());
      case RENUMBERED -> visitor.renumbered(in.readLong(), in.readLong());
      default -> {}
    }
  }

  private static void readEnqueue(ByteBuf in, long location, Visitor visitor) {
    int targets = in.readInt();
    int bodySize = in.readInt();
    int size = in.readInt();
    for (int i = 0; i < targets; i++) {
      long queue = in.readLong();
      visitor.enqueue(
          queue,
          new Entry(
              in.readLong(),
              location,
              bodySize,
              size,
              in.readLong(),
              in.readBoolean(),
              in.readBoolean(),
              in.readInt()));
    }
    in.skipBytes(in.readInt());
  }

  /** Builds the blocks of a log, one after the other. */
  static final class Writer {
    private ByteBuf out = Unpooled.buffer(0);

    /**
     * The entries that are not messages. They are written after the block's messages, so a replay
     * has added a message by the time it reads a change to it.
     */
    private ByteBuf changes = Unpooled.buffer(0);

    private long offset;
    private long lastChangeOffset;

    /** By type, the position of the last entry with a mask, which the next id may join. */
    private final int[] lastMask = new int[DELIVERED + 1];

    Writer(long offset) {
      this.offset = offset;
      lastChangeOffset = offset;
    }

    /** Returns the offset of the last block that has delivered or removed messages. */
    long lastChangeOffset() {
      return lastChangeOffset;
    }

    /** Returns the offset of the block that is being built. */
    long offset() {
      return offset;
    }

    boolean isEmpty() {
      return !out.isReadable();
    }

    boolean isFull() {
      return out.readableBytes() + changes.readableBytes() >= TARGET_BYTES;
    }

    ByteBuf begin() {
      return isEmpty() ? out.writeByte(VERSION) : out;
    }

    /** Returns the location of the next message. The block must not be full. */
    long nextLocation() {
      return location(offset, begin().writerIndex() + Fragments.HEADER_BYTES);
    }

    void enqueue(List<Target> targets, Message message) {
      // Invariant: the entry begins at what nextLocation has returned, where the index will look.
      begin()
          .ensureWritable(
              message.size() + (targets.size() + 4) * TARGET_ENTRY_BYTES + changes.readableBytes());
      int fragment = Fragments.begin(out, offset);
      out.writeByte(ENQUEUE)
          .writeInt(targets.size())
          .writeInt(message.body().length)
          .writeInt(message.size());
      for (Target target : targets) {
        Entry entry = target.entry;
        out.writeLong(target.queue).writeLong(entry.id()).writeLong(entry.expiresAtMs());
        out.writeBoolean(entry.persistent())
            .writeBoolean(entry.delivered())
            .writeInt(entry.returns());
        if (entry.death() != null) {
          died(target.queue, entry.id(), entry.death());
        }
      }
      int start = out.writeInt(0).writerIndex();
      message.write(out);
      out.setInt(start - Integer.BYTES, out.writerIndex() - start);
      Fragments.end(out, fragment);
    }

    void removed(long queue, long id) {
      mask(REMOVED, queue, id);
    }

    void delivered(long queue, long id) {
      mask(DELIVERED, queue, id);
    }

    private void mask(int type, long queue, long id) {
      lastChangeOffset = offset;
      if (!join(lastMask[type], queue, id)) {
        change(type);
        writeMask(type, queue, id);
      }
    }

    void died(long queue, long id, DeathReason death) {
      int last = lastMask[DIED];
      int code = DEATHS.indexOf(death);
      if (last == 0 || changes.getByte(last + 3 * Long.BYTES) != code || !join(last, queue, id)) {
        extension(DIED, () -> writeMask(DIED, queue, id).writeByte(code));
      }
    }

    private boolean join(int last, long queue, long id) {
      boolean fits =
          last > 0
              && changes.getLong(last) == queue
              && changes.getLong(last + 8) == (id & -Long.SIZE);
      if (fits) {
        changes.setLong(last + 16, changes.getLong(last + 16) | 1L << id);
      }
      return fits;
    }

    private ByteBuf writeMask(int type, long queue, long id) {
      lastMask[type] = changes.writerIndex();
      return changes.writeLong(queue).writeLong(id & -Long.SIZE).writeLong(1L << id);
    }

    void returned(long queue, long id, int returns) {
      lastChangeOffset = offset;
      change(RETURNED).writeLong(queue).writeLong(id).writeInt(returns);
    }

    void mark(Mark mark) {
      change(MARK).writeLong(mark.session).writeLong(mark.last).writeLong(mark.lastRejected);
    }

    void named(long queue, QueueName name) {
      extension(
          NAMED,
          () -> {
            RecordCodec.writeString(changes.writeLong(queue), name.vhost);
            RecordCodec.writeString(changes, name.name);
          });
    }

    void ended(long queue, @Nullable QueueEnd end) {
      extension(
          ENDED,
          () -> {
            changes.writeLong(queue);
            if (end != null) {
              end.write(changes);
            }
          });
    }

    void time(long timeMs) {
      extension(TIME, () -> changes.writeLong(timeMs));
    }

    void published(long key) {
      extension(PUBLISHED, () -> changes.writeLong(key));
    }

    void publishKeys(long... keys) {
      extension(PUBLISH_KEYS, () -> Arrays.stream(keys).forEach(changes::writeLong));
    }

    void deleted(long queue) {
      lastChangeOffset = offset;
      extension(DELETED, () -> changes.writeLong(queue));
    }

    void renumbered(long queue, long newQueue) {
      extension(RENUMBERED, () -> changes.writeLong(queue).writeLong(newQueue));
      endChanges(); // Later messages belong to the queue that has the id now.
    }

    private ByteBuf change(int type) {
      begin();
      return changes.writeByte(type);
    }

    private void extension(int kind, Runnable payload) {
      int start = change(ENQUEUE).writeInt(-kind).writeLong(0).writeInt(0).writerIndex();
      payload.run();
      changes.setInt(start - Integer.BYTES, changes.writerIndex() - start);
    }

    private void endChanges() {
      if (changes.isReadable()) {
        int fragment = Fragments.begin(out, offset);
        Fragments.end(out.writeBytes(changes), fragment);
        changes = cleared(changes);
        Arrays.fill(lastMask, 0);
      }
    }

    private static ByteBuf cleared(ByteBuf buffer) {
      return buffer.capacity() > 4 * TARGET_BYTES ? Unpooled.buffer(0) : buffer.clear();
    }

    RecordLog.Entry seal() {
      endChanges();
      byte[] block = ByteBufUtil.getBytes(out);
      out = cleared(out);
      return new RecordLog.Entry(offset++, null, block);
    }
  }
}
