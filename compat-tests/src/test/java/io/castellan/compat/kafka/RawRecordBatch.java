package io.castellan.compat.kafka;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A hand-encoded v2 record batch of two records without keys, with producer fields that Apache
 * Kafka's producer would never send.
 *
 * @param transactionalId the transactional id to send with the batch, or null for a
 *     non-transactional batch
 */
public record RawRecordBatch(
    long producerId, int epoch, int sequence, long timestampMs, @Nullable String transactionalId) {
  /** The number of records, and so of sequence numbers, in the batch. */
  static final int RECORDS = 2;

  private static final short TRANSACTIONAL = 1 << 4;

  /**
   * Produces the batch to partition 0 of a topic and waits for the response.
   *
   * @param version the Produce version, from 3 to 8
   * @return the response, positioned at the partition's error code
   */
  public ByteBuffer produce(Socket socket, String topic, int version) throws IOException {
    ByteBuffer frame = ByteBuffer.allocate(500);
    frame.putInt(0).putShort((short) 0).putShort((short) version).putInt(1).putShort((short) -1);
    if (transactionalId == null) {
      frame.putShort((short) -1);
    } else {
      putString(frame, transactionalId);
    }
    frame.putShort((short) -1).putInt(5000); // acks=-1 and a request timeout of 5000 ms
    frame.putInt(1);
    putString(frame, topic);
    frame.putInt(1).putInt(0);
    ByteBuffer batch = bytes();
    frame.putInt(batch.remaining()).put(batch);
    frame.putInt(0, frame.position() - 4);
    socket.getOutputStream().write(frame.array(), 0, frame.position());
    DataInputStream in = new DataInputStream(socket.getInputStream());
    byte[] bytes = new byte[in.readInt()];
    in.readFully(bytes);
    // Skip the correlation id, topic count, topic name, partition count and partition index.
    return ByteBuffer.wrap(bytes).position(4 + 4 + 2 + topic.length() + 4 + 4);
  }

  private static void putString(ByteBuffer out, String text) {
    out.putShort((short) text.length()).put(text.getBytes(StandardCharsets.UTF_8));
  }

  private ByteBuffer bytes() {
    ByteBuffer batch = ByteBuffer.allocate(200);
    batch.putLong(0).putInt(0).putInt(-1).put((byte) 2).putInt(0);
    int crcStart = batch.position();
    batch.putShort(transactionalId == null ? 0 : TRANSACTIONAL).putInt(RECORDS - 1);
    batch.putLong(timestampMs).putLong(timestampMs);
    batch.putLong(producerId).putShort((short) epoch).putInt(sequence).putInt(RECORDS);
    for (int i = 0; i < RECORDS; i++) {
      // One record, with zigzag varints: length 7, attributes, timestamp delta, offset delta, null
      // key, one-byte value, no headers.
      batch.put(new byte[] {14, 0, 0, (byte) (2 * i), 1, 2, 'v', 0});
    }
    batch.putInt(8, batch.position() - 12);
    CRC32C crc = new CRC32C();
    crc.update(batch.array(), crcStart, batch.position() - crcStart);
    batch.putInt(crcStart - 4, (int) crc.getValue());
    return batch.flip();
  }
}
