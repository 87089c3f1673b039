package io.castellan.server.kafka.share.partition;

/**
 * Offsets that were first acquired together, or that the share coordinator stored as one range.
 * They are the unit of redelivery, whichever log batches they are in.
 *
 * @param last inclusive
 */
record InFlightBatch(long first, long last) {
  long size() {
    return last - first + 1;
  }
}
