package io.castellan.server.console.messages;

/**
 * The offsets of one partition that a scan has yet to read.
 *
 * @param to the offset after the last one
 */
record PartitionOffsetRange(int partition, long from, long to, long lastStableOffset) {
  long size() {
    return to - from;
  }
}
