package io.castellan.server.console.history;

import io.castellan.server.derived.CopyOnWriteMap;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Stores older history, downsampled into {@link MetricHistoryResolution tiers} and bounded by age
 * and size. Any thread may read, and one thread adds.
 *
 * <p>The time series are sharded by the topic, broker or group that they measure, so a chart reads
 * few entries. Each entry is a compressed {@link MetricSampleTable} that holds one shard's samples
 * for one time interval. A deleted topic or group needs no cleanup, because its data expires with
 * the entries.
 */
final class DownsampledHistory {
  private static final int SHARDS = 32;

  /**
   * The estimated storage overhead of one metric archive entry, in bytes, for its key and its index
   * entry.
   */
  private static final int ENTRY_OVERHEAD_BYTES = 256;

  private final CopyOnWriteMap entries;
  private final long retentionMs;

  private record Block(MetricHistoryResolution tier, long startMs, int shard) {
    static Block parse(String key) {
      String[] parts = key.split("/", 3);
      return new Block(
          MetricHistoryResolution.valueOf(parts[0]),
          Long.parseLong(parts[1]),
          Integer.parseInt(parts[2]));
    }

    String key() {
      return tier.name() + "/" + startMs + "/" + shard;
    }

    long endMs() {
      return startMs + tier.blockMs;
    }
  }

  DownsampledHistory(CopyOnWriteMap entries, long retentionMs) {
    this.entries = entries;
    this.retentionMs = retentionMs;
  }

  /**
   * Reads the archived time series for the given chart lines, from {@code fromMs} (inclusive) to
   * {@code toMs} (exclusive).
   */
  MetricSampleTable read(
      List<ChartLineDefinition> selections, MetricHistoryResolution tier, long fromMs, long toMs)
      throws IOException {
    Map<Integer, List<ChartLineDefinition>> byShard =
        selections.stream().collect(Collectors.groupingBy(selection -> shardOf(selection.key())));
    MetricSampleTable result = new MetricSampleTable();
    if (fromMs < toMs) {
      entries.read(map -> {
        for (long start = tier.blockStartMs(fromMs); start < toMs; start += tier.blockMs) {
          for (Map.Entry<Integer, List<ChartLineDefinition>> shard : byShard.entrySet()) {
            MetricSampleTable block = decode(map.get(new Block(tier, start, shard.getKey()).key()));
            result.appendRows(block.sum(shard.getValue()), fromMs, toMs);
          }
        }
      });
    }
    return result;
  }

  /**
   * Adds metric samples to the archive at every resolution, and drops data that has expired or
   * exceeds the size limit. This is idempotent, because the same samples may be added again after a
   * crash.
   *
   * @param samples at least one row. They must be complete for the hours that they cover: a later
   *     call cannot add more samples to those hours
   */
  void add(MetricSampleTable samples, long nowMs, long maxBytes) throws IOException {
    Set<Block> changed = blocksOf(samples);
    entries.replace((current, next) -> {
      Set<Block> all = new HashSet<>(changed);
      current.keySet().forEach(key -> all.add(Block.parse(key)));
      List<Block> youngestFirst =
          all.stream()
              .filter(block -> relativeAge(block, nowMs) < 1)
              .sorted(Comparator.comparingDouble(block -> relativeAge(block, nowMs)))
              .toList();
      long bytes = 0;
      for (Block block : youngestFirst) {
        byte[] stored = current.get(block.key());
        byte[] entry =
            changed.contains(block)
                ? encode(merge(block, decode(stored), samples))
                : Objects.requireNonNull(stored);
        bytes += entry.length + ENTRY_OVERHEAD_BYTES;
        if (bytes > maxBytes) {
          break;
        }
        next.put(block.key(), entry);
      }
    });
  }

  private static Set<Block> blocksOf(MetricSampleTable samples) {
    Set<Integer> shards =
        samples.keys().stream().map(DownsampledHistory::shardOf).collect(Collectors.toSet());
    Set<Block> blocks = new HashSet<>();
    for (MetricHistoryResolution tier : MetricHistoryResolution.values()) {
      for (int row = 0; row < samples.rowCount(); row++) {
        for (int shard : shards) {
          blocks.add(new Block(tier, tier.blockStartMs(samples.timeMs(row)), shard));
        }
      }
    }
    return blocks;
  }

  /**
   * Returns the age of a block of archived metric samples, divided by the block's retention time.
   * Each sample resolution has its own retention time. Deleting the blocks with the highest ratio
   * first therefore shortens all resolutions proportionally.
   */
  private double relativeAge(Block block, long nowMs) {
    return (nowMs - block.endMs()) / (double) Math.min(retentionMs, block.tier().maxAgeMs);
  }

  private static MetricSampleTable merge(
      Block block, MetricSampleTable stored, MetricSampleTable samples) {
    MetricSampleTable added =
        samples.select(key -> shardOf(key) == block.shard()).downsample(block.tier().stepMs);
    return new MetricSampleTable()
        .appendRows(stored, block.startMs(), added.timeMs(0))
        .appendRows(added, block.startMs(), block.endMs());
  }

  private static int shardOf(TimeSeriesKey key) {
    return Math.floorMod(key.subject().hashCode(), SHARDS);
  }

  private static byte[] encode(MetricSampleTable table) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out =
        new DataOutputStream(new BufferedOutputStream(new DeflaterOutputStream(bytes)))) {
      out.writeInt(table.rowCount());
      for (int row = 0; row < table.rowCount(); row++) {
        table.writeRow(row, out);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  private static MetricSampleTable decode(byte @Nullable [] entry) {
    MetricSampleTable table = new MetricSampleTable();
    if (entry != null) {
      try (DataInputStream in =
          new DataInputStream(
              new BufferedInputStream(new InflaterInputStream(new ByteArrayInputStream(entry))))) {
        for (int rows = in.readInt(); rows > 0; rows--) {
          table.readRow(in);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return table;
  }
}
