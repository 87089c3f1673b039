package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.Bytes;
import java.util.Set;

/** A view of the keys written by a partition's open transactions. Used on the shard's lane. */
public interface OpenTxnKeys {
  /** An empty set of record keys, for when no transaction is open. */
  OpenTxnKeys NONE = Set::of;

  /** Returns a live view of the keys whose value changes if an open transaction commits. */
  Set<Bytes> keys();

  /** Returns the heap that the records of the open transactions hold. */
  default long heapBytes() {
    return 0;
  }
}
