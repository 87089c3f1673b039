package io.castellan.server.amqp.shard;

import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Varint;
import io.castellan.server.amqp.queue.Backlog;
import io.castellan.server.amqp.queue.MessageIndex.Entry;
import io.castellan.server.amqp.shard.Block.Mark;
import io.castellan.server.amqp.shard.Block.QueueName;
import io.castellan.server.amqp.shard.ShardStore.Logged;
import io.castellan.server.amqp.wire.RecordCodec;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.logs.ReplicaSnapshots;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ShardStore} as it was between two blocks, and its stored format. It has no bodies, and
 * never changes, so any thread may write it while the store goes on.
 *
 * <p>The format is a series of entries, each of which begins with its type. A message is stored as
 * the fields in which it differs from the one before, which usually takes 1 to 6 bytes.
 */
record ShardSnapshot(
    long startOffset, int lastEpoch, Tables tables, Map<Long, Iterable<Entry>> messages)
    implements ReplicaSnapshots.Source {
  /**
   * Any other version is ignored, and the log replayed. Raise it also for a new kind of entry in
   * {@link Block}: a release that skips the kind writes snapshots that lack its effect.
   */
  private static final int VERSION = 3;

  private static final int PART_BYTES = 64 << 10;

  private static final int HEADER = 0;
  private static final int REGION = 1;

  /** A message of the last region that several queues have. */
  private static final int SHARED = 2;

  private static final int MARK = 3;
  private static final int NAME = 4;
  private static final int END = 5;
  private static final int QUEUE = 6;
  private static final int PUBLISH_KEYS = 7;

  /** A message of the last queue. The lower bits are a mask of the fields that follow. */
  private static final int MESSAGE = 0x80;

  private static final int ID_STEP = 0;
  private static final int LOCATION_STEP = 1;
  private static final int BODY_SIZE = 2;
  private static final int OVERHEAD = 3;
  private static final int EXPIRY = 4;
  private static final int RETURNS = 5;
  private static final int FLAGS = 6;
  private static final int FIELDS = 7;

  private static final int PERSISTENT = 1;
  private static final int DELIVERED = 2;
  private static final int DEATH_SHIFT = 2;

  /**
   * What a store has besides its messages.
   *
   * @param marks the one that was written longest ago comes first
   */
  record Tables(
      List<LogRegion> regions,
      List<Logged<Mark>> marks,
      Map<Long, Logged<QueueName>> names,
      Map<Long, Logged<QueueEnd>> ends,
      @Nullable Logged<long[]> publishKeys,
      long timeMs) {}

  @Override
  public void writeTo(ReplicaSnapshots.Sink sink) throws IOException {
    Encoder out = new Encoder(sink);
    out.entry(HEADER, VERSION, startOffset, lastEpoch, tables.timeMs);
    for (LogRegion region : tables.regions) {
      out.entry(REGION, region.firstOffset, region.endOffset, region.bytes, region.liveBytes);
      for (int i = 0; i < region.sharedCount(); i++) {
        out.shared(region.sharedLocation(i), region.otherQueues(i));
      }
    }
    for (Logged<Mark> logged : tables.marks) {
      Mark mark = logged.value();
      out.entry(MARK, mark.session(), mark.last(), mark.lastRejected(), logged.offset());
    }
    for (var name : tables.names.entrySet()) {
      ByteBuf entry = out.entry(NAME, name.getKey(), name.getValue().offset());
      RecordCodec.writeString(entry, name.getValue().value().vhost());
      RecordCodec.writeString(entry, name.getValue().value().name());
    }
    for (var end : tables.ends.entrySet()) {
      end.getValue().value().write(out.entry(END, end.getKey(), end.getValue().offset()));
    }
    if (tables.publishKeys != null) {
      long[] keys = tables.publishKeys.value();
      Arrays.stream(keys)
          .forEach(out.entry(PUBLISH_KEYS, tables.publishKeys.offset(), keys.length)::writeLong);
    }
    for (var queue : messages.entrySet()) {
      out.entry(QUEUE, queue.getKey());
      for (Entry message : queue.getValue()) {
        out.message(message);
      }
    }
    out.endPart();
  }

  private static final class Encoder {
    private final ReplicaSnapshots.Sink sink;
    private final ByteBuf out = Unpooled.buffer();
    private final long[] fields = new long[FIELDS];
    private long id;
    private long location;

    Encoder(ReplicaSnapshots.Sink sink) {
      this.sink = sink;
    }

    ByteBuf entry(int type, long... values) throws IOException {
      if (out.writerIndex() >= PART_BYTES) {
        endPart();
      }
      out.writeByte(type);
      for (long value : values) {
        Varint.writeLong(out, value);
      }
      return out;
    }

    void shared(long sharedLocation, int otherQueues) throws IOException {
      if (otherQueues > 0) {
        entry(SHARED, sharedLocation - location, otherQueues);
        location = sharedLocation;
      }
    }

    void message(Entry message) throws IOException {
      int start = entry(MESSAGE).writerIndex() - 1;
      int death = message.death() == null ? 0 : 1 + Block.DEATHS.indexOf(message.death());
      int flags = (message.persistent() ? PERSISTENT : 0) | (message.delivered() ? DELIVERED : 0);
      int mask =
          field(ID_STEP, message.id() - id)
              | field(LOCATION_STEP, message.location() - location)
              | field(BODY_SIZE, message.bodySize())
              | field(OVERHEAD, (long) message.size() - message.bodySize())
              | field(EXPIRY, message.expiresAtMs())
              | field(RETURNS, message.returns())
              | field(FLAGS, flags | (death << DEATH_SHIFT));
      out.setByte(start, MESSAGE | mask);
      id = message.id();
      location = message.location();
    }

    /** Writes by how much a field has changed and returns its bit, or returns 0 if it has not. */
    private int field(int index, long value) {
      if (value == fields[index]) {
        return 0;
      }
      Varint.writeLong(out, value - fields[index]);
      fields[index] = value;
      return 1 << index;
    }

    void endPart() throws IOException {
      sink.accept(ByteBufUtil.getBytes(out));
      out.clear();
    }
  }

  /** Makes a store of the parts of a snapshot. */
  static final class Decoder implements ReplicaSnapshots.Sink {
    private final List<LogRegion> regions = new ArrayList<>();
    private final List<Logged<Mark>> marks = new ArrayList<>();
    private final Map<Long, Logged<QueueName>> names = new HashMap<>();
    private final Map<Long, Logged<QueueEnd>> ends = new HashMap<>();
    private final ShardStore store;
    private final long[] fields = new long[FIELDS];
    private ByteBuf in = Unpooled.EMPTY_BUFFER;
    private Backlog backlog = new Backlog();
    private @Nullable Logged<long[]> publishKeys;
    private long startOffset;
    private long timeMs;
    private int lastEpoch;
    private long id;
    private long location;

    Decoder(long logStartOffset, StateBudget.Account account) {
      store = new ShardStore(logStartOffset, account);
    }

    @Override
    public void accept(byte[] part) throws IOException {
      for (in = Unpooled.wrappedBuffer(part); in.isReadable(); ) {
        int type = in.readUnsignedByte();
        if (type >= MESSAGE) {
          backlog.add(message(type));
        } else {
          entry(type);
        }
      }
    }

    /** Returns the store, once all parts have been read. */
    ShardStore finish() {
      store.restore(
          startOffset, lastEpoch, new Tables(regions, marks, names, ends, publishKeys, timeMs));
      return store;
    }

    private void entry(int type) throws IOException {
      switch (type) {
        case HEADER -> {
          if (next() != VERSION) {
            throw new IOException("another release wrote it");
          }
          startOffset = next();
          lastEpoch = (int) next();
          timeMs = next();
        }
        case REGION -> regions.add(new LogRegion(next(), next(), next(), next()));
        case SHARED -> {
          location += next();
          regions.get(regions.size() - 1).share(location, (int) next());
        }
        case MARK -> marks.add(new Logged<>(new Mark(next(), next(), next()), next()));
        case NAME -> {
          long queue = next();
          long offset = next();
          QueueName name = new QueueName(RecordCodec.readString(in), RecordCodec.readString(in));
          names.put(queue, new Logged<>(name, offset));
        }
        case END -> {
          long queue = next();
          long offset = next();
          ends.put(queue, new Logged<>(QueueEnd.read(in), offset));
        }
        case PUBLISH_KEYS -> {
          long offset = next();
          long[] keys = new long[(int) next()];
          Arrays.setAll(keys, i -> in.readLong());
          publishKeys = new Logged<>(keys, offset);
        }
        case QUEUE -> backlog = store.backlog(next());
        default -> throw new IOException("it has the unknown entry " + type);
      }
    }

    private Entry message(int mask) throws IOException {
      for (int i = 0; i < FIELDS; i++) {
        if ((mask & (1 << i)) != 0) {
          fields[i] += next();
        }
      }
      id += fields[ID_STEP];
      location += fields[LOCATION_STEP];
      int death = (int) (fields[FLAGS] >> DEATH_SHIFT);
      return new Entry(
          id,
          location,
          (int) fields[BODY_SIZE],
          (int) (fields[BODY_SIZE] + fields[OVERHEAD]),
          fields[EXPIRY],
          (fields[FLAGS] & PERSISTENT) != 0,
          (fields[FLAGS] & DELIVERED) != 0,
          (int) fields[RETURNS],
          death == 0 ? null : Block.DEATHS.get(death - 1));
    }

    private long next() throws IOException {
      try {
        return Varint.readLong(in);
      } catch (InvalidRecordException e) {
        throw new IOException(e.getMessage(), e);
      }
    }
  }
}
