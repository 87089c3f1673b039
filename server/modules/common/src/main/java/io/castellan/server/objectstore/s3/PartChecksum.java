package io.castellan.server.objectstore.s3;

/** The checksum with which a store verifies the parts of a multipart upload. */
enum PartChecksum {
  /** The next upload tries {@link #CRC32}, and falls back to {@link #MD5}. */
  UNDECIDED,

  /** The same, after a fallback that the end of an outage may explain. A second one decides. */
  DOUBTFUL,

  /**
   * A trailer that is computed while the part is sent, at almost no cost. Some stores reject it and
   * others ignore it, so it counts only once the store has refused a wrong one.
   */
  CRC32,

  /** A header that every store knows. It takes a second read, and about 2 s of CPU per GB. */
  MD5
}
