package io.castellan.compat.bench;

/** The loads of {@link ProductionLoadBenchmark}. Each one runs on a newly started broker. */
enum ProductionBenchmarkWorkload {
  /** Produces uncompressed records over TLS and consumes them over TLS. */
  TLS,
  /** Produces lz4-compressed records to a plaintext listener. */
  LZ4,
  /** Produces zstd-compressed records to a plaintext listener. */
  ZSTD,
  /** Produces uncompressed records to a plaintext listener and consumes the backlog. */
  PLAINTEXT,
  /** Opens TLS connections without session resumption. */
  HANDSHAKE;

  boolean usesTls() {
    return this == TLS || this == HANDSHAKE;
  }

  /** Returns the producer's {@code compression.type}. */
  String compressionType() {
    return this == LZ4 || this == ZSTD ? BenchmarkOptions.lowerCase(this) : "none";
  }
}
