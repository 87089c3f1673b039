package io.castellan.kafka.protocol.schema;

/**
 * Records that a transport sends from their file, where it can. Where it cannot, because they must
 * be encrypted on the way, they are read part by part.
 */
public interface Streamable {
  /** The same records as a stream of buffers, which takes over what this held. */
  RecordsStream stream();
}
