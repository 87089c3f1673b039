package io.castellan.server.amqp.shard;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.logs.Fragments;
import io.castellan.server.logs.RecordLog;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** A replicated log in which the test decides what is committed, and what a failover keeps. */
final class SimulatedLog implements RecordLog {
  private final List<Entry> entries = new ArrayList<>();
  private final Deque<Consumer<Boolean>> uncommitted = new ArrayDeque<>();
  private final Executor reader;
  private final List<Integer> epochs = new ArrayList<>();
  private final SimulatedSnapshots snapshots = new SimulatedSnapshots(this);
  private int epoch;
  private boolean following;
  private long committedOffset;
  private long startOffset;

  /** The lowest offset that was read since the test last set this. */
  long lowestRead = Long.MAX_VALUE;

  int blocksRead;

  SimulatedLog(Executor reader) {
    this.reader = reader;
  }

  void commit(int count) {
    for (int i = 0; i < count && !uncommitted.isEmpty(); i++) {
      committedOffset = 1L + entries.size() - uncommitted.size();
      uncommitted.remove().accept(true);
    }
  }

  /**
   * Starts a new epoch, in which some of the uncommitted records are gone and the others are not.
   */
  void failOver(Random random) {
    epoch++;
    following = false;
    truncate(entries.size() - random.nextInt(entries.size() - (int) committedOffset + 1));
    uncommitted.forEach(whenDone -> whenDone.accept(false));
    uncommitted.clear();
  }

  /** Like {@link #failOver}, but another replica leads until the next one. */
  void follow(Random random) {
    failOver(random);
    following = true;
  }

  /**
   * Replaces the records from an offset on, committed or not, as an election that loses data does.
   */
  void diverge(int offset) {
    int end = entries.size();
    epoch++;
    truncate(offset);
    for (Block.Writer writer = new Block.Writer(offset); entries.size() < end; epochs.add(epoch)) {
      writer.begin();
      entries.add(writer.seal());
    }
    epoch++;
  }

  private void truncate(int offset) {
    entries.subList(offset, entries.size()).clear();
    epochs.subList(offset, epochs.size()).clear();
  }

  /**
   * Damages some bytes wherever a committed record has them, and salvages it as the broker does.
   */
  void damage(byte[] bytes) {
    for (long offset = startOffset; offset < committedOffset; offset++) {
      ByteBuf value = Unpooled.copiedBuffer(requireNonNull(entries.get((int) offset).value()));
      int index = ByteBufUtil.indexOf(Unpooled.wrappedBuffer(bytes), value);
      if (index >= 0) {
        value.setByte(index, ~bytes[0]);
        entries.set(
            (int) offset,
            new Entry(
                offset,
                null,
                Fragments.salvage(value, offset, offset + 1)
                    .getOrDefault(offset, new byte[] {Fragments.LOST})));
      }
    }
  }

  long bytes() {
    return entries.stream()
        .skip(startOffset)
        .mapToLong(entry -> requireNonNull(entry.value()).length)
        .sum();
  }

  List<Entry> blocksFrom(long offset) {
    return entries.subList((int) offset, entries.size());
  }

  @Override
  public SimulatedSnapshots snapshots() {
    return snapshots;
  }

  @Override
  public int epochAt(long offset) {
    return offset < epochs.size() ? epochs.get((int) offset) : epoch;
  }

  @Override
  public State state() {
    return new State(following ? FOLLOWER : epoch, startOffset, committedOffset, entries.size());
  }

  @Override
  public void append(int leaderEpoch, List<Entry> appended, Consumer<Boolean> whenDone) {
    if (leaderEpoch != epoch) {
      whenDone.accept(false);
      return;
    }
    assertEquals(entries.size(), appended.get(0).offset());
    entries.addAll(appended);
    epochs.add(epoch);
    uncommitted.add(whenDone);
  }

  @Override
  public List<Entry> read(long offset, long endOffset, int maxBytes) throws IOException {
    if (offset < startOffset || offset >= entries.size()) {
      throw new IOException("offset " + offset + " is not in the log");
    }
    lowestRead = Math.min(lowestRead, offset);
    long end = Math.min(Math.min(endOffset, entries.size()), offset + Math.min(maxBytes, 20));
    blocksRead += (int) (end - offset);
    return List.copyOf(entries.subList((int) offset, (int) end));
  }

  @Override
  public Executor reader() {
    return reader;
  }

  @Override
  public void deleteBefore(long offset) {
    assertTrue(offset <= state().committedOffset());
    for (; startOffset < offset; startOffset++) {
      entries.set((int) startOffset, new Entry(startOffset, null, null));
    }
  }
}
