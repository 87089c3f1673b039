package io.castellan.compat.soak;

import io.castellan.compat.harness.MetadataMode;
import io.castellan.testing.pubsub.PubSubLaw;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The soak test's main loop: inject a fault, wait until the cluster and every client have
 * recovered, and sample the resource usage of the node that is never killed.
 */
final class SoakMain {
  /**
   * The shortest soak test that checks for resource leaks. In a shorter one, JIT compilation and
   * the Kafka logs are still growing after the warm-up, which is the first third of the run.
   */
  private static final Duration MIN_DURATION_FOR_TRENDS = Duration.ofMinutes(30);

  private static final Duration TIME_BETWEEN_FAULTS = Duration.ofSeconds(20);

  private final long startNanos = System.nanoTime();
  private final SoakCluster cluster;
  private final List<ProducerWorkload> producers = new ArrayList<>();
  private final List<ConsumerWorkload> consumers = new ArrayList<>();

  private final List<AmqpWorkload> idleQueues =
      List.of(new AmqpWorkload("classic", true), new AmqpWorkload("quorum", true));
  private final List<SoakClientWorkload> workloads = new ArrayList<>();
  private final Map<LeakCheckedResource, ResourceUsageTrend> trends =
      new EnumMap<>(LeakCheckedResource.class);
  private final Map<FaultInjector.Kind, Integer> faultCounts =
      new EnumMap<>(FaultInjector.Kind.class);
  private Duration longestRecovery = Duration.ZERO;

  private SoakMain(SoakCluster cluster, long seed) {
    this.cluster = cluster;
    for (String compressionType : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      producers.add(new IdempotentProducerWorkload(cluster, SoakCluster.TOPIC, compressionType));
    }
    producers.add(new TransactionalProducerWorkload(cluster, SoakCluster.TOPIC));
    producers.add(new IdempotentProducerWorkload(cluster, SoakCluster.TIERED_TOPIC, "lz4"));
    producers.add(new TransactionalProducerWorkload(cluster, SoakCluster.TIERED_TOPIC));
    for (ConsumerWorkload.Mode mode : ConsumerWorkload.Mode.values()) {
      consumers.add(new ConsumerWorkload(cluster, mode));
    }

    workloads.addAll(producers);
    workloads.addAll(consumers);
    if (MetadataMode.isZooKeeper()) {
      workloads.add(new ZooKeeperWorkload(cluster));
    }
    workloads.add(new AmqpWorkload("classic", false));
    workloads.add(new AmqpWorkload("quorum", false));
    workloads.addAll(idleQueues);
    for (PubSubLaw law : PubSubLaw.values()) {
      workloads.add(new PubSubWorkload(law, seed));
    }
  }

  /** The arguments are a directory, the duration in seconds, the seed and the nodes' namespaces. */
  public static void main(String[] args) {
    try {
      run(
          Path.of(args[0]),
          Duration.ofSeconds(Long.parseLong(args[1])),
          Long.parseLong(args[2]),
          List.of(args).subList(3, args.length));
      System.out.println("PASSED");
      System.exit(0);
    } catch (Throwable e) {
      // Exit on any error, because the clients' threads would keep the JVM running.
      System.out.print("FAILED: ");
      e.printStackTrace(System.out);
      System.exit(1);
    }
  }

  private static void run(Path directory, Duration duration, long seed, List<String> namespaces)
      throws IOException, InterruptedException {
    System.out.println(
        "Soak test for " + duration.toSeconds() + " s with seed " + seed + " in " + directory);
    SoakMain test;
    try (IpPacketFaultInjector relay =
            new IpPacketFaultInjector(Files.createDirectory(directory.resolve("relay")));
        SoakCluster cluster = new SoakCluster(directory, namespaces)) {
      test = new SoakMain(cluster, seed);
      test.startWorkloads();
      AmqpFootprint footprint = new AmqpFootprint(cluster);
      test.injectFaults(new FaultInjector(cluster, relay, seed), duration);
      test.stopAndVerifyWorkloads(footprint);
      test.printTotals(relay);
    }
    System.out.printf(
        Locale.ROOT,
        "CPU usage of the whole test: %.2f cores%n",
        cpuSeconds() / test.elapsed().toSeconds());
    test.checkTrends(duration);
  }

  private void startWorkloads() {
    cluster.createTopics();
    workloads.forEach(SoakClientWorkload::start);
    workloads.forEach(workload -> workload.await("to start", () -> workload.completed() > 0));
    cluster.awaitFullIsr();
  }

  private void injectFaults(FaultInjector injector, Duration duration) throws InterruptedException {
    long endNanos = System.nanoTime() + duration.toNanos();
    do {
      FaultInjector.Fault fault = injector.nextFault();
      System.out.printf(Locale.ROOT, "%5d s  %s%n", elapsed().toSeconds(), fault);
      injector.inject(fault);
      faultCounts.merge(fault.kind(), 1, Integer::sum);
      Duration recovery = awaitRecovery();
      longestRecovery = recovery.compareTo(longestRecovery) > 0 ? recovery : longestRecovery;
      TimeUnit.SECONDS.sleep(TIME_BETWEEN_FAULTS.toSeconds());
      SoakCluster.NODE_IDS.forEach(cluster::checkNode);
      System.out.printf(
          Locale.ROOT,
          "         recovered in %.1f s; %s%n",
          recovery.toMillis() / 1e3,
          sampleResources());
    } while (System.nanoTime() < endNanos);
  }

  /**
   * Waits until all replicas are in sync and every writing client has had a new write acknowledged.
   * Returns how long that took.
   */
  private Duration awaitRecovery() {
    Duration start = elapsed();
    long[] before = workloads.stream().mapToLong(SoakClientWorkload::completed).toArray();
    cluster.awaitFullIsr();
    for (int i = 0; i < before.length; i++) {
      SoakClientWorkload workload = workloads.get(i);
      long completed = before[i];
      // Do not require progress from consumers, because some of them pause on purpose. A history of
      // MQTT or STOMP has its own deadline. Only check that they have not failed.
      workload.await(
          "to make progress",
          () ->
              consumers.contains(workload)
                  || workload instanceof PubSubWorkload
                  || workload.completed() > completed);
    }
    return elapsed().minus(start);
  }

  private String sampleResources() {
    List<String> values = new ArrayList<>();
    for (LeakCheckedResource resource : LeakCheckedResource.values()) {
      double value =
          resource.measure(
              cluster.node(FaultInjector.SURVIVOR), cluster.directory(FaultInjector.SURVIVOR));
      trends.computeIfAbsent(resource, ResourceUsageTrend::new).add(value);
      values.add(
          String.format(Locale.ROOT, "%s=%.1f", resource.name().toLowerCase(Locale.ROOT), value));
    }
    return String.join(" ", values);
  }

  private void stopAndVerifyWorkloads(AmqpFootprint footprint) throws InterruptedException {
    workloads.stream()
        .filter(workload -> !consumers.contains(workload) && !idleQueues.contains(workload))
        .forEach(SoakClientWorkload::stop);
    for (ConsumerWorkload consumer : consumers) {
      producers.stream()
          .filter(producer -> producer.topic().equals(consumer.topic()))
          .forEach(consumer::verifyAllReceived);
    }
    consumers.forEach(SoakClientWorkload::stop);
    footprint.checkIdle();
    idleQueues.forEach(SoakClientWorkload::stop);
    footprint.checkDrained();
    SoakCluster.NODE_IDS.forEach(cluster::checkNode);
  }

  private void printTotals(IpPacketFaultInjector relay) {
    System.out.printf(Locale.ROOT, "%nFaults: %s%n", faultCounts);
    System.out.printf(
        Locale.ROOT,
        "Packets between nodes: %,d delayed, %,d dropped%n",
        relay.delayedPackets(),
        relay.droppedPackets());
    System.out.printf(
        Locale.ROOT,
        "Longest recovery after a fault ended: %.1f s%n",
        longestRecovery.toMillis() / 1e3);
    System.out.println("Acknowledged or verified operations, none lost, duplicated or reordered:");
    workloads.forEach(workload ->
        System.out.printf(Locale.ROOT, "  %-24s %,10d%n", workload.name(), workload.completed()));
  }

  private void checkTrends(Duration duration) {
    System.out.println("Node " + FaultInjector.SURVIVOR + ", which was never restarted:");
    System.out.println("  " + ResourceUsageTrend.HEADER);
    trends.values().forEach(trend -> System.out.println("  " + trend));
    if (duration.compareTo(MIN_DURATION_FOR_TRENDS) < 0) {
      System.out.println(
          "Growth is not checked in a run of less than "
              + MIN_DURATION_FOR_TRENDS.toMinutes()
              + " minutes");
      return;
    }
    List<LeakCheckedResource> growing =
        trends.entrySet().stream()
            .filter(entry -> !entry.getValue().isFlat())
            .map(Map.Entry::getKey)
            .toList();
    if (!growing.isEmpty()) {
      throw new AssertionError("Resource usage is still growing: " + growing);
    }
  }

  private Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  /**
   * Returns the CPU time of this process and its terminated children: utime, stime, cutime and
   * cstime in proc(5), at 100 ticks per second.
   */
  private static double cpuSeconds() throws IOException {
    String stat = Files.readString(Path.of("/proc/self/stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return Arrays.stream(fields, 11, 15).mapToLong(Long::parseLong).sum() / 100.0;
  }
}
