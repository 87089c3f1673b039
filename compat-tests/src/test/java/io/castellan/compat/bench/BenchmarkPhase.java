package io.castellan.compat.bench;

import java.util.List;

/** The benchmark phases. Each one is measured on both Castellan and the Apache servers. */
enum BenchmarkPhase {
  /** Measures startup with empty data directories, until both protocols respond. */
  START,
  /** Measures resident memory shortly after startup, with no clients connected. */
  MEMORY,
  /** Produces 1 KiB records with producer-perf-test and acks=1, at maximum rate. */
  PRODUCE,
  /** Produces 100-byte records with producer-perf-test and acks=1, at maximum rate. */
  SMALL,
  /** Measures producer throughput for 1 KiB records with acks=all and idempotence. */
  ACKSALL,
  /** Consumes 1 KiB records with consumer-perf-test. */
  CONSUME,
  /** Measures end-to-end latency at 2,000 records per second. */
  LATENCY,
  /** Measures the memory used by idle connections. */
  IDLE,
  /** Produces 1 KiB records with acks=all to three replicating brokers. */
  REPLICATE,
  /** Measures the CPU time of three brokers with 3,000 idle partitions. */
  QUIET,
  /** Measures how long a producer waits for a new leader when one of three brokers is killed. */
  GAP,
  /** Measures controller and leader failover with 10,000 partitions on three brokers. */
  FAILOVER,
  /** Measures the creation of a topic with 1,000 partitions. */
  PARTITIONS,
  /** Measures the restart of a killed broker that has records in 200 partitions. */
  RESTART,
  /** Measures startup time and memory with 20,000 partitions on one broker. */
  MANY,
  /** Measures latency at the log end while another consumer reads the log from disk. */
  COLD,
  /** Runs ZooKeeper getData at a fixed rate, then at maximum rate. */
  GET,
  /**
   * Measures ZooKeeper create requests, sent first at a fixed rate and then at the maximum rate.
   */
  CREATE,
  /** Runs ZooKeeper setData at a fixed rate. */
  SET,
  /** Measures the median latency of sequential getData requests. */
  ALONE,
  /** Measures p99.9 write latency during snapshots of a million znodes. Takes minutes. */
  SNAPSHOT,
  /** Measures heap usage and restart time with two million znodes. Takes minutes. */
  TREE,
  /** Measures the heap used by one session's million watches on distinct paths. */
  WATCH,
  /** Measures the server CPU time of offset commits. */
  COMMITS,
  /** Measures one producer's rate of 100-record transactions. */
  TRANSACTIONS,
  /** Measures rebalances of a classic group with 300 members. */
  REBALANCE,
  /** Measures the restart of a broker that stores a million committed offsets. */
  OFFSETS,
  /** Measures throughput, CPU time and p99.9 latency of a three-server ZooKeeper ensemble. */
  ENSEMBLE,
  /** Measures the time to elect a new leader in a three-server ZooKeeper ensemble. */
  ELECTION;

  /**
   * Returns whether this benchmark phase compares a single running Castellan broker with Apache
   * Kafka 3.4.1 and 4.4.0.
   */
  boolean isSingleBrokerPhase() {
    return switch (this) {
      case PRODUCE, SMALL, ACKSALL, CONSUME, IDLE -> true;
      case START,
          MEMORY,
          LATENCY,
          REPLICATE,
          QUIET,
          GAP,
          FAILOVER,
          PARTITIONS,
          RESTART,
          MANY,
          COLD,
          GET,
          CREATE,
          SET,
          ALONE,
          SNAPSHOT,
          TREE,
          WATCH,
          COMMITS,
          TRANSACTIONS,
          REBALANCE,
          OFFSETS,
          ENSEMBLE,
          ELECTION ->
          false;
    };
  }

  /**
   * Returns whether this benchmark phase runs on shared servers instead of starting its own. The
   * shared servers are used to measure idle memory and ZooKeeper's getData, create and setData
   * operations.
   */
  boolean usesSharedServers() {
    return switch (this) {
      case MEMORY, GET, CREATE, SET, ALONE -> true;
      case START, PRODUCE, SMALL, ACKSALL, CONSUME, LATENCY, IDLE, REPLICATE, PARTITIONS, RESTART ->
          false;
      case QUIET, GAP, FAILOVER, MANY, COLD, SNAPSHOT, TREE, WATCH, ENSEMBLE, ELECTION -> false;
      case COMMITS, TRANSACTIONS, REBALANCE, OFFSETS -> false;
    };
  }

  /**
   * Returns whether this benchmark phase measures the group or transaction coordinator of a running
   * broker. These phases compare Castellan with Apache Kafka 3.4.1.
   */
  boolean isCoordinatorPhase() {
    return this == COMMITS || this == TRANSACTIONS || this == REBALANCE;
  }

  /**
   * Returns all benchmark phases, ordered so that earlier phases affect the measurements of later
   * ones as little as possible.
   */
  static List<BenchmarkPhase> all() {
    return List.of(values());
  }
}
