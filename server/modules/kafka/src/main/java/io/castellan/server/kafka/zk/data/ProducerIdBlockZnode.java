package io.castellan.server.kafka.zk.data;

import io.castellan.server.json.JsonFactories;
import org.jspecify.annotations.Nullable;

/**
 * The znode {@code /latest_producer_id_block}, which stores the last allocated block of producer
 * IDs.
 *
 * @param brokerId the broker that the block was allocated to
 * @param first the first ID
 * @param last the last ID, inclusive
 */
public record ProducerIdBlockZnode(int brokerId, long first, long last) {
  public static final String PATH = "/latest_producer_id_block";

  /** The number of producer IDs in each block that is allocated to a broker. */
  public static final int BLOCK_SIZE = 1000;

  /**
   * Returns the next block of producer IDs.
   *
   * @param current the last allocated block, or null if none has been allocated
   * @throws ArithmeticException if the producer IDs are exhausted
   */
  public static ProducerIdBlockZnode next(@Nullable ProducerIdBlockZnode current, int brokerId) {
    long first = current == null ? 0 : Math.addExact(current.last, 1);
    return new ProducerIdBlockZnode(brokerId, first, Math.addExact(first, BLOCK_SIZE - 1));
  }

  public byte[] encode() {
    return JsonFactories.writeObject(json -> {
      json.writeNumberField("version", 1);
      json.writeNumberField("broker", brokerId);
      json.writeStringField("block_start", Long.toString(first));
      json.writeStringField("block_end", Long.toString(last));
    });
  }

  /**
   * Parses the producer ID block from the znode's data, or returns null if no block has been
   * allocated yet.
   */
  public static @Nullable ProducerIdBlockZnode decode(byte @Nullable [] data) {
    if (data == null || data.length == 0) {
      return null;
    }
    ZnodeJsonObject json = ZnodeJsonObject.parse(PATH, data);
    return new ProducerIdBlockZnode(
        json.intValue("broker"), json.longValue("block_start"), json.longValue("block_end"));
  }

  /** Returns the first ID after the block in the znode's data. */
  public static long nextId(byte @Nullable [] data) {
    ProducerIdBlockZnode block = decode(data);
    return block == null ? 0 : block.last + 1;
  }
}
