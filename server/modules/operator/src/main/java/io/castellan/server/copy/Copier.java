package io.castellan.server.copy;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.copy.CopyCursor.State;
import io.castellan.server.copy.core.Chunk;
import io.castellan.server.copy.core.ChunkBuilder;
import io.castellan.server.copy.core.CopyTail;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.SourceLog;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.lane.Clock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Copies partitions from a source to a sink. A partition fails alone. One thread drives it. */
public final class Copier {
  private static final long MAX_BYTES_IN_FLIGHT =
      Math.min(24 << 20, Runtime.getRuntime().maxMemory() / 10);
  private static final int MAX_WRITES_IN_FLIGHT = 256;
  private static final long PAUSE_MS = 20;
  private static final long REOPEN_MS = 100;
  private static final long REPORT_MS = 5_000;

  /**
   * How to copy.
   *
   * @param follows whether to go on past the end that a partition has when it is first opened
   * @param skipsGaps whether to go on if the source has deleted records that the copy lacks
   * @param remedy what the operator can do about a source that contradicts the copy
   */
  public record Policy(boolean follows, boolean skipsGaps, long bytesPerSecond, String remedy) {}

  private record Write(
      Map<CopyCursor, Long> ends,
      long size,
      CompletableFuture<Map<PartitionId, ClusterException>> failures) {}

  private final BatchSource source;
  private final BatchSink sink;
  private final Policy policy;
  private final CopyReport report;
  private final Map<PartitionId, CopyCursor> cursors = new ConcurrentHashMap<>();
  private final List<Write> writes = new ArrayList<>();
  private final AtomicLong copiedBytes = new AtomicLong();
  private long reopenAtMs = now();
  private double readAtMs = (double) now();
  private long progressedAtMs = now();
  private long reportedAtMs = now();
  private long reportedBytes;

  public Copier(BatchSource source, BatchSink sink, Policy policy, CopyReport report) {
    this.source = source;
    this.sink = sink;
    this.policy = policy;
    this.report = report;
  }

  /** Sets the partitions to copy. */
  public void assign(Collection<PartitionId> ids) {
    cursors.keySet().retainAll(new HashSet<>(ids));
    ids.forEach(id -> cursors.computeIfAbsent(id, CopyCursor::new));
    reopenAtMs = now();
  }

  /** Forgets the other partitions. A source may call it while it opens them. */
  public void retain(Predicate<PartitionId> wanted) {
    cursors.keySet().removeIf(wanted.negate());
  }

  /** Reads a partition at most up to an offset, unless it has been forgotten. */
  public void endAt(PartitionId id, long offset) {
    CopyCursor cursor = cursors.get(id);
    if (cursor != null) {
      cursor.limit = Math.min(cursor.limit, offset);
    }
  }

  /** Thread-safe. */
  public Collection<CopyCursor> cursors() {
    return cursors.values();
  }

  /** Thread-safe. */
  public long copiedBytes() {
    return copiedBytes.get();
  }

  /** Returns the acknowledged ends of the copies that agree with their source. Thread-safe. */
  public Map<PartitionId, Long> ends() {
    return cursors().stream()
        .filter(cursor -> cursor.copied >= 0 && cursor.state != State.STOPPED)
        .collect(Collectors.toMap(cursor -> cursor.id, CopyCursor::copied));
  }

  /** Notices that a copy has lost records, which no write would show while its source is idle. */
  public void onSinkEnd(PartitionId id, long offset) {
    CopyCursor cursor = requireNonNull(cursors.get(id));
    if (offset < cursor.copied) {
      cursor.copied = offset;
      fail(id, ClusterException.unavailable("The copy has lost records."));
    }
  }

  public void onSourceEnd(PartitionId id, long offset) {
    requireNonNull(cursors.get(id)).sourceEnd = offset;
  }

  /**
   * Copies until no partition can get further, or none has for a while. Returns the incomplete
   * ones.
   */
  public List<CopyCursor> finish(long patienceMs) throws IOException, InterruptedException {
    progressedAtMs = now();
    while (!cursors().stream().allMatch(CopyCursor::isOver)
        && now() - Math.max(progressedAtMs, (long) readAtMs) < patienceMs) {
      step();
    }
    return cursors().stream()
        .filter(cursor -> !cursor.isDone())
        .sorted(Comparator.comparing(cursor -> cursor.id))
        .toList();
  }

  /** Does the next piece of work, or waits briefly for one. */
  public void step() throws IOException, InterruptedException {
    boolean reopens = now() >= reopenAtMs;
    if (reopens) {
      reopen();
      reopenAtMs = now() + REOPEN_MS;
    }
    Map<PartitionId, OffsetRange> wanted = new HashMap<>();
    if (now() >= readAtMs
        && writes.size() < MAX_WRITES_IN_FLIGHT
        && writes.stream().mapToLong(Write::size).sum() < MAX_BYTES_IN_FLIGHT) {
      for (CopyCursor cursor : cursors()) {
        if (cursor.state == State.COPYING && cursor.next() < cursor.limit) {
          wanted.put(cursor.id, new OffsetRange(cursor.next(), cursor.limit));
        }
      }
    }
    if (!wanted.isEmpty()) {
      write(source.read(wanted, this::fail));
    } else if (!reopens) {
      awaitAny(writes.stream().map(Write::failures), PAUSE_MS);
    }
    writes.removeIf(this::settle);
    if (now() - reportedAtMs >= REPORT_MS) {
      report.progress(
          cursors(),
          copiedBytes(),
          (copiedBytes() - reportedBytes) * 1000 / (now() - reportedAtMs));
      reportedAtMs = now();
      reportedBytes = copiedBytes();
    }
  }

  private static void awaitAny(Stream<? extends CompletableFuture<?>> futures, long timeoutMs)
      throws InterruptedException {
    CompletableFuture<?> any =
        CompletableFuture.anyOf(futures.toArray(CompletableFuture<?>[]::new));
    try {
      any.get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      any.cancel(false); // The caller looks at each future.
    }
  }

  /** Compares the ends of the partitions that are due for another attempt. */
  private void reopen() throws IOException {
    List<PartitionId> due =
        cursors().stream()
            .filter(cursor ->
                cursor.state != State.COPYING
                    && cursor.writesInFlight == 0
                    && now() >= cursor.retryAtMs)
            .map(cursor -> cursor.id)
            .toList();
    if (due.isEmpty()) {
      return;
    }
    Map<PartitionId, Chunk> gaps = new HashMap<>();
    try {
      Map<PartitionId, CopyTail> tails = sink.open(due, this::fail);
      Map<PartitionId, Long> ends = new HashMap<>();
      tails.forEach((id, tail) -> ends.put(id, tail.end()));
      source
          .open(ends, this::fail)
          .forEach((id, log) ->
              resume(requireNonNull(cursors.get(id)), requireNonNull(tails.get(id)), log, gaps));
    } catch (ClusterException e) {
      due.forEach(id -> fail(id, e));
    }
    write(gaps);
  }

  private void resume(
      CopyCursor cursor, CopyTail tail, SourceLog log, Map<PartitionId, Chunk> gaps) {
    if (cursor.conflict == null || tail.isNew() || tail.isComparable(log)) {
      cursor.conflict = tail.conflict(log);
    }
    progressedAtMs = tail.end() > cursor.copied ? now() : progressedAtMs;
    cursor.copied = tail.end();
    cursor.written = tail.end();
    String gap = tail.gap(log);
    boolean expectsGaps = TopicChoice.isRepartition(cursor.id.topic());
    if (cursor.conflict != null || (gap != null && !policy.skipsGaps && !expectsGaps)) {
      String cause =
          cursor.conflict != null
              ? cursor.conflict + ". " + policy.remedy
              : gap + ". To go on without them, add --skip-gaps.";
      fail(
          cursor.id,
          new ClusterException(ErrorCode.OFFSET_OUT_OF_RANGE, "Cannot continue: " + cause));
      return;
    }
    if (gap != null) {
      if (!expectsGaps) {
        String topic = cursor.id.topic();
        report.notice(
            gaps.keySet().stream().noneMatch(id -> id.topic().equals(topic))
                ? "Skipping a gap in " + cursor.id + ": " + gap + "."
                : "Skipping gaps in other partitions of " + topic + ".");
      }
      gaps.put(cursor.id, ChunkBuilder.gap(tail.end(), log.start()));
    } else if (tail.end() < log.start() && log.start() >= Math.min(cursor.limit, log.stable())) {
      // There is no record to carry the start offset to the copy's replicas.
      gaps.put(cursor.id, ChunkBuilder.gap(log.start() - 1, log.start()));
    }
    if (!policy.follows && cursor.limit == Long.MAX_VALUE) {
      cursor.limit = Math.max(log.start(), log.stable());
    }
    cursor.sourceStart = log.start();
    cursor.sourceEnd = Math.min(cursor.limit, log.end());
    cursor.state = State.COPYING;
  }

  private void write(Map<PartitionId, Chunk> chunks) throws IOException {
    Map<PartitionId, BatchSink.Append> appends = new HashMap<>();
    Map<CopyCursor, Long> ends = new HashMap<>();
    long size = 0;
    for (var each : chunks.entrySet()) {
      CopyCursor cursor = requireNonNull(cursors.get(each.getKey()));
      Chunk chunk = each.getValue();
      appends.put(cursor.id, new BatchSink.Append(cursor.written, chunk));
      ends.put(cursor, chunk.to());
      cursor.written = chunk.to();
      cursor.writesInFlight++;
      size += chunk.batches().readableBytes();
    }
    if (size > 0) {
      readAtMs =
          Math.max(readAtMs, (double) (now() - 1000)) + 1000.0 * size / policy.bytesPerSecond;
      writes.add(new Write(ends, size, sink.write(appends)));
    }
  }

  private boolean settle(Write write) {
    if (!write.failures.isDone()) {
      return false;
    }
    Map<PartitionId, ClusterException> failures = write.failures.join();
    // After one failure, the writes behind it fail for no cause of their own.
    write.ends.keySet().stream()
        .filter(cursor -> cursor.state == State.COPYING && failures.containsKey(cursor.id))
        .forEach(cursor -> fail(cursor.id, requireNonNull(failures.get(cursor.id))));
    write.ends.forEach((cursor, end) -> {
      cursor.writesInFlight--;
      if (!failures.containsKey(cursor.id)) {
        cursor.copied = Math.max(cursor.copied, end);
        cursor.failures = 0;
        progressedAtMs = now();
      }
    });
    copiedBytes.addAndGet(failures.size() < write.ends.size() ? write.size : 0);
    return true;
  }

  private void fail(PartitionId id, ClusterException failure) {
    CopyCursor cursor = cursors.get(id);
    if (cursor != null) {
      boolean wasStopped = cursor.state == State.STOPPED;
      cursor.fail(failure, now());
      // The progress counts a topic's other partitions, of which there may be thousands.
      if (cursor.state == State.STOPPED && !wasStopped && isOnlyStopped(cursor)) {
        report.notice(cursor.toString());
      }
    }
  }

  private boolean isOnlyStopped(CopyCursor cursor) {
    return cursors().stream()
        .noneMatch(other ->
            !other.id.equals(cursor.id)
                && other.state == State.STOPPED
                && other.id.topic().equals(cursor.id.topic()));
  }

  private static long now() {
    return Clock.SYSTEM.monotonicMs();
  }
}
