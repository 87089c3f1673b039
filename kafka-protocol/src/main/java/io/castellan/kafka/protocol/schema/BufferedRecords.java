package io.castellan.kafka.protocol.schema;

import io.netty.buffer.ByteBuf;

/**
 * Record batches held in memory. Every payload that is read from the wire has this type.
 *
 * @param buffer a buffer whose readable bytes are the batches. In a decoded message it is an
 *     unretained slice, valid only as long as the frame; call {@code buffer().retain()} to keep it
 *     longer, and {@code release()} afterwards
 */
public record BufferedRecords(ByteBuf buffer) implements RecordsPayload {

  @Override
  public int sizeInBytes() {
    return buffer.readableBytes();
  }

  @Override
  public Object transfer(int frameBytes) {
    return buffer;
  }

  @Override
  public void release() {
    buffer.release();
  }
}
