package io.castellan.kafka.protocol.schema;

/**
 * File-backed record batches that are normally sent with zero copy, but can be read into memory in
 * chunks when TLS must encrypt them.
 */
public interface Streamable {
  /**
   * Returns the record batches as a stream of buffers. The stream takes ownership of this object's
   * resources.
   */
  RecordsStream stream();
}
