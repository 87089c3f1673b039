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
 * Older history, downsampled into {@link HistoryTier tiers} and bounded by age and size. Any thread
 * may read, and one thread adds.
 *
 * <p>An entry is a compressed {@link SampleTable} with one block of time of one shard of the
 * series. Series are sharded by subject, so a chart reads few entries, and a deleted topic or group
 * needs no cleanup: it expires with its entries.
 */
final class HistoryArchive {
  private static final int SHARDS = 32;

  /** An allowance for the key and the index of an entry. */
  private static final int ENTRY_OVERHEAD_BYTES = 256;

  private final CopyOnWriteMap entries;
  private final long retentionMs;

  private record Block(HistoryTier tier, long startMs, int shard) {
    static Block parse(String key) {
      String[] parts = key.split("/", 3);
      return new Block(
          HistoryTier.valueOf(parts[0]), Long.parseLong(parts[1]), Integer.parseInt(parts[2]));
    }

    String key() {
      return tier.name() + "/" + startMs + "/" + shard;
    }

    long endMs() {
      return startMs + tier.blockMs;
    }
  }

  HistoryArchive(CopyOnWriteMap entries, long retentionMs) {
    this.entries = entries;
    this.retentionMs = retentionMs;
  }

  /** Returns the selected series from {@code fromMs} up to, but excluding, {@code toMs}. */
  SampleTable read(List<SeriesSelection> selections, HistoryTier tier, long fromMs, long toMs)
      throws IOException {
    Map<Integer, List<SeriesSelection>> byShard =
        selections.stream().collect(Collectors.groupingBy(selection -> shardOf(selection.key())));
    SampleTable result = new SampleTable();
    if (fromMs < toMs) {
      entries.read(
          map -> {
            for (long start = tier.blockStartMs(fromMs); start < toMs; start += tier.blockMs) {
              for (Map.Entry<Integer, List<SeriesSelection>> shard : byShard.entrySet()) {
                SampleTable block = decode(map.get(new Block(tier, start, shard.getKey()).key()));
                result.appendRows(block.sum(shard.getValue()), fromMs, toMs);
              }
            }
          });
    }
    return result;
  }

  /**
   * Adds samples to every tier, and drops what has expired or exceeds the size limit. Adding the
   * same samples again, as after a crash, changes nothing.
   *
   * @param samples at least one row. No later call may add to the hours that they cover
   */
  void add(SampleTable samples, long nowMs, long maxBytes) throws IOException {
    Set<Block> changed = blocksOf(samples);
    entries.replace(
        (current, next) -> {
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

  private static Set<Block> blocksOf(SampleTable samples) {
    Set<Integer> shards =
        samples.keys().stream().map(HistoryArchive::shardOf).collect(Collectors.toSet());
    Set<Block> blocks = new HashSet<>();
    for (HistoryTier tier : HistoryTier.values()) {
      for (int row = 0; row < samples.rowCount(); row++) {
        for (int shard : shards) {
          blocks.add(new Block(tier, tier.blockStartMs(samples.timeMs(row)), shard));
        }
      }
    }
    return blocks;
  }

  /**
   * Returns the share of its tier's retention that a block has used, so that tiers shrink alike.
   */
  private double relativeAge(Block block, long nowMs) {
    return (nowMs - block.endMs()) / (double) Math.min(retentionMs, block.tier().maxAgeMs);
  }

  private static SampleTable merge(Block block, SampleTable stored, SampleTable samples) {
    SampleTable added =
        samples.select(key -> shardOf(key) == block.shard()).downsample(block.tier().stepMs);
    return new SampleTable()
        .appendRows(stored, block.startMs(), added.timeMs(0))
        .appendRows(added, block.startMs(), block.endMs());
  }

  private static int shardOf(SeriesKey key) {
    return Math.floorMod(key.subject().hashCode(), SHARDS);
  }

  private static byte[] encode(SampleTable table) {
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

  private static SampleTable decode(byte @Nullable [] entry) {
    SampleTable table = new SampleTable();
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
