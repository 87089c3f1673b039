package io.castellan.server.copy.core;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;

/**
 * The batches of a copy for a range of offsets.
 *
 * @param from the first offset
 * @param to the offset after the last
 * @param minTimestamp the lowest of its batches' highest timestamps, or -1
 * @param records their number, without markers
 * @param firstHole no offset before this one was missing in the source, as compaction leaves them;
 *     -1 if none was. An aborted record is no hole
 * @param batches on the heap, so that they need no release
 */
public record Chunk(
    long from,
    long to,
    long minTimestamp,
    long maxTimestamp,
    long records,
    long firstHole,
    ByteBuf batches) {
  public Chunk withFirstHole(long offset) {
    return new Chunk(from, to, minTimestamp, maxTimestamp, records, offset, batches);
  }

  /** Joins chunks that follow each other. */
  public static Chunk join(List<Chunk> chunks) {
    return new Chunk(
        chunks.get(0).from,
        chunks.get(chunks.size() - 1).to,
        chunks.stream().mapToLong(Chunk::minTimestamp).reduce(-1, ChunkBuilder::older),
        chunks.stream().mapToLong(Chunk::maxTimestamp).reduce(-1, Math::max),
        chunks.stream().mapToLong(Chunk::records).sum(),
        chunks.stream().mapToLong(Chunk::firstHole).filter(hole -> hole >= 0).min().orElse(-1),
        Unpooled.wrappedBuffer(chunks.stream().map(Chunk::batches).toArray(ByteBuf[]::new)));
  }
}
