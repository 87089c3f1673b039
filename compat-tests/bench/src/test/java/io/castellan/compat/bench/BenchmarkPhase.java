package io.castellan.compat.bench;

import io.castellan.compat.soak.SoakLauncher;
import java.time.Duration;

/**
 * The benchmark phases, in the order in which they run. A new phase needs a constant here and a
 * line in {@code libexec/help/bench.txt}.
 */
@SuppressWarnings("ImmutableEnumChecker") // The runners have no state.
enum BenchmarkPhase {
  /** Measures startup with empty data directories, until both protocols respond. */
  START(run ->
      new StartupMemoryAndZnodeBenchmark(run.loadGenerator(), run::add).measureStartupTime()),
  /** Measures resident memory shortly after startup, with no clients connected. */
  MEMORY(SharedRunners.ZOOKEEPER),
  /** Produces 1 KiB records with producer-perf-test and acks=1, at maximum rate. */
  PRODUCE(SharedRunners.SINGLE_BROKER),
  /** Produces 100-byte records with producer-perf-test and acks=1, at maximum rate. */
  SMALL(SharedRunners.SINGLE_BROKER),
  /** Measures producer throughput for 1 KiB records with acks=all and idempotence. */
  ACKSALL(SharedRunners.SINGLE_BROKER),
  /** Consumes 1 KiB records with consumer-perf-test. */
  CONSUME(SharedRunners.SINGLE_BROKER),
  /** Measures how fast one consumer reads six partitions, from the page cache and from disk. */
  BACKLOG(BacklogBenchmark::measure),
  /** Measures the CPU time of TLS, compressed and plaintext traffic, on fresh and warm brokers. */
  PRODUCTION(ProductionLoadBenchmark::measure),
  /** Measures the CPU time of six partitions, soon after a start and once it is steady. */
  WARM(WarmBrokerBenchmark::measure),
  /** Measures a new client's wait while 200 connections pipeline fetches and read nothing. */
  FLOOD(FetchFloodBenchmark::measure),
  /** Measures end-to-end latency at 2,000 records per second. */
  LATENCY(run -> new EndToEndLatencyBenchmark(run.loadGenerator()).run(run::add)),
  /** Measures the memory used by idle connections. */
  IDLE(SharedRunners.SINGLE_BROKER),
  /** Produces 1 KiB records with acks=all to three replicating brokers. */
  REPLICATE(run -> new ReplicationBenchmark(run.loadGenerator()).run(run::add)),
  /** Measures how long a producer waits for a new leader when one of three brokers is killed. */
  GAP(run -> new LeaderFailoverBenchmark(run.loadGenerator()).run(run::add)),
  /** Measures three KRaft nodes with 1,000 partitions: creation, rest, restarts and failover. */
  WIDE(SharedRunners.WIDE),
  /** This and the next two are other names for {@link #WIDE}. */
  QUIET(SharedRunners.WIDE, Selection.ONLY_BY_NAME),
  FAILOVER(SharedRunners.WIDE, Selection.ONLY_BY_NAME),
  KRAFT_PARTITIONS(SharedRunners.WIDE, Selection.ONLY_BY_NAME),
  /** Measures the creation of a topic with 1,000 partitions. */
  PARTITIONS(run -> run.add(new ManyPartitionsBenchmark(run.loadGenerator()).measureCreation())),
  /** Measures the restart of a killed broker that has records in 200 partitions. */
  RESTART(run -> run.add(new ManyPartitionsBenchmark(run.loadGenerator()).measureRestart())),
  /** Measures startup time and memory with 20,000 partitions on one broker. */
  MANY(
      run -> new ManyPartitionsBenchmark(run.loadGenerator()).startupAndMemory().forEach(run::add)),
  /** Measures latency at the log end while another consumer reads the log from disk. */
  COLD(run -> new ColdReadBenchmark(run.loadGenerator()).run(run::add)),
  /** Runs ZooKeeper getData at a fixed rate, then at maximum rate. */
  GET(SharedRunners.ZOOKEEPER),
  /**
   * Measures ZooKeeper create requests, sent first at a fixed rate and then at the maximum rate.
   */
  CREATE(SharedRunners.ZOOKEEPER),
  /** Runs ZooKeeper setData at a fixed rate. */
  SET(SharedRunners.ZOOKEEPER),
  /** Measures the steady CPU time of sequential and of pipelined setData requests. */
  WRITES(ZnodeWriteBenchmark::measure),
  /** Measures the median latency of sequential getData requests. */
  ALONE(SharedRunners.ZOOKEEPER),
  /** Measures the time until the last of 300 watchers of one znode has its event. */
  FANOUT(WatchFanOutBenchmark::measure),
  /** Measures p99.9 write latency during snapshots of a million znodes. Takes minutes. */
  SNAPSHOT(run ->
      run.add(new LargeDataTreeBenchmark(run.loadGenerator()).measureWritesDuringSnapshots())),
  /** Measures heap usage and restart time with two million znodes. Takes minutes. */
  TREE(run ->
      new LargeDataTreeBenchmark(run.loadGenerator()).measureHeapAndRestart().forEach(run::add)),
  /** Measures the heap used by one session's million watches on distinct paths. */
  WATCH(run -> run.add(new LargeDataTreeBenchmark(run.loadGenerator()).measureHeapPerWatch())),
  /** Measures the server CPU time of offset commits. */
  COMMITS(SharedRunners.COORDINATORS),
  /** Measures one producer's rate of 100-record transactions. */
  TRANSACTIONS(SharedRunners.COORDINATORS),
  /** Measures rebalances of a classic group with 300 members. */
  REBALANCE(SharedRunners.COORDINATORS),
  /** Measures the restart of a broker that stores a million committed offsets. */
  OFFSETS(run -> new OffsetLoadingBenchmark(run.loadGenerator()).run(run::add)),
  /** Measures the web console's response times on a large cluster. */
  CONSOLE(run -> new WebConsolePageBenchmark(run.loadGenerator()).run()),
  /** Measures throughput, CPU time and p99.9 latency of a three-server ZooKeeper ensemble. */
  ENSEMBLE(run -> new ZkEnsembleBenchmark(run.loadGenerator()).measureUnderLoad(run::add)),
  /** Measures the time to elect a new leader in a three-server ZooKeeper ensemble. */
  ELECTION(run -> run.add(ZkEnsembleBenchmark.measureElections())),
  /** Runs the three KRAFT_ phases below. */
  KRAFT(SharedRunners.KRAFT, Selection.ONLY_BY_NAME),
  /** Measures a combined KRaft node's startup, and its memory at rest. */
  KRAFT_START(SharedRunners.KRAFT, Selection.ONLY_BY_NAME),
  /** Measures the time from killing the active controller of three until a metadata write. */
  KRAFT_FAILOVER(SharedRunners.KRAFT, Selection.ONLY_BY_NAME),
  /** Measures the CPU time of producing and consuming, also against ZooKeeper mode. */
  KRAFT_DATA(SharedRunners.KRAFT, Selection.ONLY_BY_NAME),
  /** Measures three KRaft nodes at a low rate and at their highest, and with more partitions. */
  CLUSTER(ClusterLoadBenchmark::measure, Selection.ONLY_BY_NAME),
  /** Compares start-up, memory and PerfTest's loads with RabbitMQ, which must be installed. */
  AMQP(AmqpBenchmark::measureOneQueue, Selection.ONLY_BY_NAME),
  /** Compares one confirm at a time, a fanout to 100 queues, and 1,000 active queues. */
  AMQP_SHAPES(AmqpBenchmark::measureShapes, Selection.ONLY_BY_NAME),
  /** Compares a quorum queue on three nodes. */
  AMQP_CLUSTER(AmqpBenchmark::measureCluster, Selection.ONLY_BY_NAME),
  /** Compares what 15,000 and 150,000 temporary queues cost, and what they leave behind. */
  AMQP_CHURN(QueueStateBenchmark::measureChurn, Selection.ONLY_BY_NAME),
  /** Compares a clean restart with a backlog of 0.5 and of 5 GB. */
  AMQP_RESTART(QueueStateBenchmark::measureRestart, Selection.ONLY_BY_NAME),
  /** Compares 5,000 and 50,000 idle queues, and 200 and 2,000 idle consumers of a stream. */
  AMQP_IDLE(QueueStateBenchmark::measureIdle, Selection.ONLY_BY_NAME),
  /** Compares 15,000 MQTT devices with RabbitMQ and Mosquitto, which must be installed. */
  MQTT(MqttBenchmark::measure, Selection.ONLY_BY_NAME),
  /** Measures ten million queued messages, and 10,000 queues. */
  QUEUES(QueueScaleBenchmark::measure, Selection.ONLY_BY_NAME),
  /** Measures the schema registry's load time and lookups, with 500 and with 50,000 schemas. */
  REGISTRY(RegistryBenchmark::measure, Selection.ONLY_BY_NAME),
  /** Measures the CPU time of uploads, remote reads and memory. SeaweedFS must be installed. */
  TIERED(TieredBenchmark::measure, Selection.ONLY_BY_NAME),
  /** Measures the reassignment planner, and prints a table of its own. */
  PLANNER(run -> PlannerBenchmark.measure(), Selection.ONLY_BY_NAME),
  /** Compares the mirror with MirrorMaker 2. */
  MIRROR(MirrorBenchmark::measure, Selection.ONLY_BY_NAME),
  /** Measures a mirror of 10,000 partitions. */
  MIRROR_PARTITIONS(MirrorBenchmark::measureMany, Selection.ONLY_BY_NAME),
  MIRROR_GROUPS(MirrorBenchmark::measureGroups, Selection.ONLY_BY_NAME),
  /** Compares topic list, produce and consume with Apache's tools. */
  CLI(CommandBenchmark::measure, Selection.ONLY_BY_NAME),
  /** Runs all of the scale benchmarks, which are the SCALE_ constants below. */
  SCALE(ScaleBenchmark::measureAll, Selection.ONLY_BY_NAME),
  /** Measures 10,000 and 100,000 partitions on a broker, in topics of two partitions. */
  SCALE_TOPICS(
      run -> ScaleBenchmark.measure(run, PartitionScaleScenario.manySmallTopics()),
      Selection.ONLY_BY_NAME),
  /** Measures 10,000 and 100,000 partitions on a broker, in ten topics. */
  SCALE_PARTITIONS(
      run -> ScaleBenchmark.measure(run, PartitionScaleScenario.fewLargeTopics()),
      Selection.ONLY_BY_NAME),
  /** Measures 1,000 and 10,000 connections. */
  SCALE_CONNECTIONS(
      run -> ScaleBenchmark.measure(run, new ConnectionScaleScenario()), Selection.ONLY_BY_NAME),
  /** Measures 1,000 and 10,000 groups. */
  SCALE_GROUPS(
      run -> ScaleBenchmark.measure(run, new GroupScaleScenario()), Selection.ONLY_BY_NAME),
  /** Measures 1,000,000 and 10,000,000 znodes. */
  SCALE_ZNODES(
      run -> ScaleBenchmark.measure(run, new ZnodeScaleScenario(run.loadGenerator())),
      Selection.ONLY_BY_NAME),
  /**
   * Runs the soak test. It prints its own report and adds nothing to the benchmark's result table.
   */
  SOAK(
      run -> SoakLauncher.run(Duration.ofSeconds(run.options().seconds()), run.options().seed()),
      Selection.ONLY_BY_NAME);

  /** Measures one or more phases and adds their rows to the run. */
  interface Runner {
    void measure(BenchmarkRun run);
  }

  /** Whether a phase runs when the command line names no phase. */
  private enum Selection {
    BY_DEFAULT,
    ONLY_BY_NAME
  }

  /** The runners of phases that share server processes. Each runs all of its selected phases. */
  private static final class SharedRunners {
    static final Runner ZOOKEEPER =
        run ->
            new StartupMemoryAndZnodeBenchmark(run.loadGenerator(), run::add)
                .measureRunningServers(run.options().phases());

    static final Runner SINGLE_BROKER =
        run -> {
          try (SingleBrokerBenchmark brokers =
              new SingleBrokerBenchmark(run.loadGenerator(), run::add)) {
            brokers.run(run.options().phases());
          }
        };

    static final Runner WIDE = WideClusterBenchmark::measure;

    static final Runner KRAFT = KraftBenchmark::measure;

    static final Runner COORDINATORS =
        run -> {
          try (CoordinatorBenchmark coordinators = new CoordinatorBenchmark(run.loadGenerator())) {
            coordinators.run(run.options().phases(), run::add);
          }
        };
  }

  private final Runner runner;
  private final Selection selection;

  BenchmarkPhase(Runner runner) {
    this(runner, Selection.BY_DEFAULT);
  }

  BenchmarkPhase(Runner runner, Selection selection) {
    this.runner = runner;
    this.selection = selection;
  }

  /** Returns the code that measures this phase. A runner that phases share is called once. */
  Runner runner() {
    return runner;
  }

  boolean runsByDefault() {
    return selection == Selection.BY_DEFAULT;
  }
}
