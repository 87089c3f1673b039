package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import java.util.SplittableRandom;

/**
 * A single-threaded microbenchmark of log appends and reads, run as {@code PartitionLogBenchmark
 * [directory]}. It measures process CPU time, so the first rounds include JIT compilation; use the
 * last rounds.
 */
final class PartitionLogBenchmark {
  private static final int RECORD_BYTES = 1024;
  private static final int RECORDS_PER_BATCH = 15;
  private static final int BATCHES = 20_000;
  private static final int ROUNDS = 4;

  private PartitionLogBenchmark() {}

  public static void main(String[] args) throws IOException {
    Path root = args.length > 0 ? Path.of(args[0]) : Files.createTempDirectory("log-benchmark");
    for (Compression codec :
        new Compression[] {Compression.NONE, Compression.LZ4, Compression.ZSTD}) {
      for (int round = 0; round < ROUNDS; round++) {
        try (PartitionLogFixture test =
            PartitionLogFixture.create(root.resolve(codec.codecName() + round))) {
          append(test, codec, round);
          readSequentially(test, round);
          readRandomOffsets(test, round);
          readTail(test, codec, round);
          test.log.truncateFullyAndStartAt(0, PartitionLogFixture.NOW);
        }
      }
    }
  }

  private static void append(PartitionLogFixture test, Compression codec, int round) {
    ByteBuf batch = batch(codec);
    int size = batch.readableBytes();
    long before = cpuNanos();
    for (int i = 0; i < BATCHES; i++) {
      batch.setLong(0, 0);
      batch.setIndex(0, size);
      if (!test.log.append(batch, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT).isAppended()) {
        throw new IllegalStateException("refused");
      }
      test.log.updateHighWatermark(test.log.logEndOffset());
    }
    report(
        "append " + codec.codecName(),
        round,
        cpuNanos() - before,
        BATCHES,
        (long) BATCHES * RECORDS_PER_BATCH * RECORD_BYTES);
    batch.release();
  }

  /** Measures sequential 1 MiB fetches, each sent with sendfile. */
  private static void readSequentially(PartitionLogFixture test, int round) throws IOException {
    long before = cpuNanos();
    long bytes = 0;
    int count = 0;
    try (FileChannel sink = FileChannel.open(Path.of("/dev/null"), StandardOpenOption.WRITE)) {
      for (long offset = 0; offset < test.log.logEndOffset(); count++) {
        LogSegmentSlice slice =
            test.log.view().read(offset, 1 << 20, FetchIsolation.HIGH_WATERMARK, true).slice();
        if (slice == null) {
          break;
        }
        bytes += slice.channel().transferTo(slice.position(), slice.sizeInBytes(), sink);
        offset +=
            (long) RECORDS_PER_BATCH
                * Math.max(1, slice.sizeInBytes() / (RECORD_BYTES * RECORDS_PER_BATCH + 200));
        slice.release();
      }
    }
    report("fetch 1 MiB", round, cpuNanos() - before, count, bytes);
  }

  private static void readRandomOffsets(PartitionLogFixture test, int round) {
    SplittableRandom random = new SplittableRandom(7);
    long before = cpuNanos();
    for (int i = 0; i < BATCHES; i++) {
      LogSegmentSlice slice =
          test.log
              .view()
              .read(
                  random.nextLong(test.log.logEndOffset()),
                  1 << 20,
                  FetchIsolation.HIGH_WATERMARK,
                  true)
              .slice();
      if (slice != null) {
        slice.release();
      }
    }
    report("random lookup", round, cpuNanos() - before, BATCHES, 0);
  }

  /** Measures a caught-up consumer that fetches each append immediately. */
  private static void readTail(PartitionLogFixture test, Compression codec, int round) {
    ByteBuf batch = batch(codec);
    int size = batch.readableBytes();
    long found = 0;
    long nanos = 0;
    for (int i = 0; i < BATCHES / 4; i++) {
      long end = test.log.logEndOffset();
      batch.setLong(0, 0);
      batch.setIndex(0, size);
      test.log.append(batch, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT);
      test.log.updateHighWatermark(test.log.logEndOffset());
      long before = System.nanoTime();
      LogSegmentSlice slice =
          test.log.view().read(end, 1 << 20, FetchIsolation.HIGH_WATERMARK, true).slice();
      nanos += System.nanoTime() - before;
      if (slice != null) {
        found += slice.sizeInBytes();
        slice.release();
      }
    }
    report("tail lookup", round, nanos, BATCHES / 4, 0);
    batch.release();
    if (found != (long) size * (BATCHES / 4)) {
      throw new IllegalStateException(
          "tail reads returned an unexpected number of bytes: " + found);
    }
  }

  private static ByteBuf batch(Compression codec) {
    SplittableRandom random = new SplittableRandom(42);
    ByteBuf buf = ByteBufAllocator.DEFAULT.directBuffer(RECORD_BYTES * RECORDS_PER_BATCH * 2);
    RecordBatchBuilder builder = new RecordBatchBuilder(buf).compression(codec);
    for (int i = 0; i < RECORDS_PER_BATCH; i++) {
      byte[] value = new byte[RECORD_BYTES];
      for (int b = 0; b < value.length; b++) {
        value[b] = (byte) ('a' + random.nextInt(16));
      }
      builder.append(PartitionLogFixture.NOW, null, value);
    }
    builder.finish();
    return buf;
  }

  private static void report(String label, int round, long nanos, int count, long bytes) {
    String perGigabyte =
        bytes == 0
            ? ""
            : String.format(Locale.ROOT, "  %.3f CPU-s/GB", nanos / 1e9 / (bytes / 1e9));
    System.out.printf(
        Locale.ROOT,
        "round %d  %-16s %8.2f us each%s%n",
        round,
        label,
        nanos / 1e3 / count,
        perGigabyte);
  }

  private static long cpuNanos() {
    return ManagementFactory.getOperatingSystemMXBean()
            instanceof com.sun.management.OperatingSystemMXBean os
        ? os.getProcessCpuTime()
        : System.nanoTime();
  }
}
