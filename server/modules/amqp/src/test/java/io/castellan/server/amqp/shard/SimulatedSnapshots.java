package io.castellan.server.amqp.shard;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.castellan.server.logs.RecordLog;
import io.castellan.server.logs.ReplicaSnapshots;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/** A snapshot file at its worst: it notices no change to its log, and cannot be deleted. */
final class SimulatedSnapshots implements ReplicaSnapshots {
  private final SimulatedLog log;
  private List<byte[]> parts = List.of();
  private long endOffset;
  private boolean wroteUncommitted;

  int loads;

  SimulatedSnapshots(SimulatedLog log) {
    this.log = log;
  }

  @Override
  public Executor writer() {
    return log.reader();
  }

  @Override
  public void write(long end, Source snapshot) throws IOException {
    wroteUncommitted |= end > log.state().committedOffset();
    endOffset = end;
    parts = new ArrayList<>();
    snapshot.writeTo(parts::add);
  }

  @Override
  public boolean read(Sink sink) throws IOException {
    if (endOffset <= log.state().startOffset()) {
      return false;
    }
    for (byte[] part : parts) {
      sink.accept(part);
    }
    loads++;
    return true;
  }

  @Override
  public void delete() throws IOException {
    throw new IOException("Read-only file system");
  }

  /** Asserts that the snapshot plus its tail equals a full replay, unless the log is damaged. */
  void verify() {
    assertFalse(wroteUncommitted, "a snapshot had uncommitted blocks");
    long start = log.state().startOffset();
    if (endOffset <= start
        || log.blocksFrom(start).stream()
            .anyMatch(block -> Block.isSalvaged(requireNonNull(block.value())))) {
      return;
    }
    try {
      assertEquals(
          replay(new ShardStore(start, ShardSnapshotTest.account())),
          replay(ShardSnapshotTest.decode(parts, start)));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private List<Object> replay(ShardStore store) {
    for (RecordLog.Entry block : log.blocksFrom(store.endOffset())) {
      store.replay(block, log.epochAt(block.offset()));
    }
    store.startAt(log.state().startOffset());
    List<Object> contents = new ArrayList<>(List.of(store.liveBytes(), store.endedQueues()));
    for (Block.Target message : ShardSnapshotTest.messages(store)) {
      contents.add(message);
      contents.add(String.valueOf(store.name(message.queue())));
    }
    return contents;
  }
}
