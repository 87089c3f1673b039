package io.castellan.server.amqp.shard;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.DeathReason;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.queue.MessageIndex;
import io.castellan.server.amqp.queue.MessageIndex.Entry;
import io.castellan.server.amqp.shard.Block.Target;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.logs.RecordLog;
import io.castellan.testing.Seeds;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;

/** Compares stores that start from a snapshot with those that replay the whole log. */
class ShardSnapshotTest {
  /** The ids of all queues and sessions are within this distance of 0. */
  private static final int MAX_ID = 60;

  private record Taken(ShardSnapshot snapshot, List<Object> contents, long garbageBytes) {}

  @Test
  void aSnapshotPlusItsTailEqualsAFullReplay() throws IOException {
    int withDeletedStart = 0;
    for (int seed = 0; seed < Seeds.count(32); seed++) {
      History history = new History(seed);
      List<Taken> taken = new ArrayList<>();
      for (int i = 0; i < 10; i++) {
        ShardStore store = history.run(100);
        taken.add(new Taken(store.snapshot(), contents(store), store.garbageBytes()));
      }
      List<Object> replayed = contents(history.replay(new ShardStore(history.start, account())));
      for (Taken earlier : taken) {
        // It is written only now, so every later change has had the chance to reach it.
        ShardStore store = decode(encode(earlier.snapshot), history.start);
        assertEquals(earlier.contents, contents(store), "seed " + seed);
        assertEquals(earlier.garbageBytes, store.garbageBytes(), "seed " + seed);
        if (store.endOffset() > history.start) {
          withDeletedStart += store.oldest().firstOffset < history.start ? 1 : 0;
          assertEquals(replayed, contents(history.replay(store)), "seed " + seed);
          store.queues().forEach(store::deleted);
          store.closeRegion();
          assertEquals(store.endOffset(), store.trim(), "a region stays in use, seed " + seed);
        }
      }
    }
    assertTrue(withDeletedStart > 0, "no snapshot outlived the start of its log");
  }

  @Test
  void theLatestPublishKeysOutlastRollbacksAndSnapshots() throws IOException {
    Random random = new Random(0);
    ShardStore store = new ShardStore(0, account());
    List<Long> committed = new ArrayList<>();
    while (committed.size() < 2 * PublishKeys.CAPACITY) {
      List<Long> keys = random.longs(random.nextInt(12_000)).boxed().toList();
      keys.forEach(store::published);
      Block.Writer writer = new Block.Writer(store.endOffset());
      store.carryOver(random.nextInt(2) * store.endOffset(), writer);
      store.onBlock(writer.seal(), 0);
      if (random.nextInt(3) == 0) {
        assertTrue(store.rollBack());
        assertTrue(keys.stream().noneMatch(store::isPublished));
      } else {
        store.commit(store.endOffset());
        committed.addAll(keys);
      }
      store = random.nextBoolean() ? store : decode(encode(store.snapshot()), 0);
      for (int i = 0; i < committed.size(); i++) {
        assertEquals(
            i >= committed.size() - PublishKeys.CAPACITY, store.isPublished(committed.get(i)));
      }
    }
  }

  @Test
  void itsSizeFollowsTheMessagesThatAreLeft() throws IOException {
    ShardStore store = new ShardStore(0, account());
    for (int id = 0; id < 100_000; id++) {
      store.add(1, new Entry(id, 200L * id, 100, 180, MessageIndex.NEVER, true, false, 0));
    }
    List<byte[]> parts = encode(store.snapshot());
    assertEquals(2, parts.size());
    assertEquals(contents(store), contents(decode(parts, 0)));
    store.deleted(1);
    assertTrue(encode(store.snapshot()).get(0).length < 20);
  }

  /** If the checksum differs, raise the version, so that stored snapshots are not misread. */
  @Test
  void anotherFormatHasAnotherVersionAndIsRefused() throws IOException {
    ShardStore store = new ShardStore(5, account());
    Entry entry = new Entry(65, 5 << 20, 2, 82, 9, true, false, 1, DeathReason.MAXLEN);
    store.add(7, entry);
    store.add(8, entry);
    store.mark(new Block.Mark(1, 2, 3));
    store.named(7, new Block.QueueName("v", "q"));
    store.ended(8, new QueueEnd(4, "v", "r", "x", null, true));
    store.time(6);
    store.published(10);
    byte[] part = encode(store.snapshot()).get(0);
    assertEquals(6, decode(List.of(part), 5).timeMs());
    CRC32 crc = new CRC32();
    crc.update(part);
    assertEquals(1829141608L, crc.getValue());
    part[1] = 100;
    assertThrows(IOException.class, () -> decode(List.of(part), 5));
  }

  @Test
  void distrustEndsWithTheNextSnapshot() {
    SimulatedSnapshots file = new SimulatedLog(Runnable::run).snapshots();
    var snapshotter = new ShardSnapshotter(ShardId.NONE, file, Runnable::run, Runnable::run);
    ShardStore store = new History(0).run(10);
    snapshotter.save(store, 0, Runnable::run);
    snapshotter.distrust();
    snapshotter.load(0, account(), ShardStore::close);
    assertEquals(0, file.loads);

    snapshotter.save(store, 0, Runnable::run);
    snapshotter.load(0, account(), ShardStore::close);
    assertEquals(1, file.loads);
  }

  static StateBudget.Account account() {
    return StateBudget.unlimited().open(StateKind.MESSAGES);
  }

  private static List<byte[]> encode(ShardSnapshot snapshot) throws IOException {
    List<byte[]> parts = new ArrayList<>();
    snapshot.writeTo(parts::add);
    return parts;
  }

  static ShardStore decode(List<byte[]> parts, long startOffset) throws IOException {
    ShardSnapshot.Decoder decoder = new ShardSnapshot.Decoder(startOffset, account());
    for (byte[] part : parts) {
      decoder.accept(part);
    }
    return decoder.finish();
  }

  static List<Target> messages(ShardStore store) {
    List<Target> all = new ArrayList<>();
    store.queues().stream()
        .sorted()
        .forEach(queue -> store.backlog(queue).forEach(entry -> all.add(new Target(queue, entry))));
    return all;
  }

  private static List<Object> contents(ShardStore store) {
    List<Object> all = new ArrayList<>(messages(store));
    all.add(store.endOffset() + " " + store.lastEpoch() + " " + store.liveBytes());
    for (long id = -MAX_ID; id <= MAX_ID; id++) {
      all.add(
          store.mark(id)
              + " "
              + store.name(id)
              + " "
              + store.end(id)
              + " "
              + store.isPublished(id));
    }
    return all;
  }

  /** Makes every kind of change as a leader does, in its store and in its log. */
  private static final class History {
    final Random random;
    final ShardStore store = new ShardStore(0, account());
    final Block.Writer writer = new Block.Writer(0);
    final List<RecordLog.Entry> log = new ArrayList<>();
    final long[] queues = {1, 2, 3, 4};
    long lastQueue = queues.length;
    long nextId;
    long start;

    History(long seed) {
      random = new Random(seed);
    }

    ShardStore run(int steps) {
      for (int i = 0; i < steps; i++) {
        int choice = random.nextInt(200);
        if (choice < 25 || writer.isFull()) {
          seal();
        } else if (choice < 95) {
          publish();
        } else if (choice < 100) {
          long key = 1L + random.nextInt(MAX_ID);
          store.published(key);
          writer.published(key);
        } else if (choice < 180) {
          changeMessage();
        } else if (choice < 190) {
          Block.Mark mark = new Block.Mark(random.nextInt(9), nextId, random.nextInt(9));
          store.mark(mark);
          writer.mark(mark);
        } else if (choice < 198) {
          changeQueue();
        } else {
          deleteOldestRegion();
        }
      }
      seal();
      return store;
    }

    ShardStore replay(ShardStore replica) {
      log.stream().skip(replica.endOffset()).forEach(block -> replica.replay(block, epoch(block)));
      replica.startAt(start);
      return replica;
    }

    private static int epoch(RecordLog.Entry block) {
      return (int) block.offset() / 10;
    }

    private void seal() {
      writer.begin();
      RecordLog.Entry block = writer.seal();
      log.add(block);
      store.onBlock(block, epoch(block));
      if (random.nextInt(8) == 0) {
        store.closeRegion();
      }
    }

    private void publish() {
      byte[] body = new byte[random.nextInt(3) * random.nextInt(200)];
      byte[] properties = new byte[random.nextInt(40)];
      Message message = new Message("", "", List.of(), properties, body, true, 0, Message.NO_TTL);
      List<Target> targets = new ArrayList<>();
      for (int i : random.ints(1L + random.nextInt(3), 0, queues.length).distinct().toArray()) {
        if (store.name(queues[i]) == null) {
          Block.QueueName name = new Block.QueueName("v\u20ac", "q" + queues[i]);
          store.named(queues[i], name);
          writer.named(queues[i], name);
        }
        long id = ((long) random.nextInt(3) << 61) + nextId++;
        long expiry = random.nextBoolean() ? MessageIndex.NEVER : random.nextLong();
        Entry entry =
            new Entry(
                id,
                writer.nextLocation(),
                body.length,
                message.size(),
                expiry,
                random.nextBoolean(),
                false,
                0);
        targets.add(new Target(queues[i], store.add(queues[i], entry)));
      }
      writer.enqueue(targets, message);
    }

    private void changeMessage() {
      List<Target> all = messages(store);
      if (all.isEmpty()) {
        return;
      }
      Target message = all.get(random.nextInt(all.size()));
      long queue = message.queue();
      long id = message.entry().id();
      int choice = random.nextInt(6);
      switch (choice) {
        case 0 -> {
          store.delivered(queue, id);
          writer.delivered(queue, id);
        }
        case 1 -> {
          store.returned(queue, id, message.entry().returns() + 1);
          writer.returned(queue, id, message.entry().returns() + 1);
        }
        case 2 -> {
          DeathReason death = Block.DEATHS.get(random.nextInt(Block.DEATHS.size()));
          store.died(queue, id, death);
          writer.died(queue, id, death);
        }
        default -> {
          store.removed(queue, id);
          writer.removed(queue, id);
        }
      }
    }

    private void changeQueue() {
      int index = random.nextInt(queues.length);
      long queue = queues[index];
      int choice = random.nextInt(8);
      if (choice == 0) {
        store.deleted(queue);
        writer.deleted(queue);
        queues[index] = ++lastQueue;
      } else if (choice == 1) {
        lastQueue++;
        store.renumbered(queue, -lastQueue);
        writer.renumbered(queue, -lastQueue);
      } else {
        QueueEnd end = choice < 4 ? null : new QueueEnd(choice, "v", "q", "x", null, true);
        store.ended(queue, end);
        writer.ended(queue, end);
      }
    }

    private void deleteOldestRegion() {
      if (!store.isOldestClosed()) {
        return;
      }
      Map<Long, List<Target>> oldest = new TreeMap<>();
      for (Target target : messages(store)) {
        if (Block.offset(target.entry().location()) < store.oldest().endOffset) {
          oldest.computeIfAbsent(target.entry().location(), first -> new ArrayList<>()).add(target);
        }
      }
      oldest.forEach((location, targets) -> {
        long copy = writer.nextLocation();
        byte[] block = requireNonNull(log.get((int) Block.offset(location)).value());
        writer.enqueue(targets, Block.message(block, location));
        targets.forEach(target -> store.move(target.queue(), target.entry(), copy));
      });
      start = store.trim();
      store.carryOver(start, writer);
    }
  }
}
