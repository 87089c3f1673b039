package io.castellan.server.metrics.prometheus;

import com.sun.management.UnixOperatingSystemMXBean;
import io.castellan.server.metrics.MetricLabels;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.lang.management.RuntimeMXBean;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Exports JVM and process metrics to Prometheus, under the names that the Prometheus Java client
 * uses and dashboards expect. Version 1.0 of that client renamed some, so those have both names.
 * Stateless.
 */
final class JvmMetrics {
  private static final double MILLIS = 1e3;
  private static final double NANOS = 1e9;
  private static final int BYTES_PER_KIB = 1024;

  private JvmMetrics() {}

  /** Adds all JVM and process metrics, which takes a few milliseconds. */
  static void addTo(PrometheusWriter out) {
    addMemory(out);
    addBufferPools(out);
    addCollectors(out);
    addClasses(out);
    addThreads(out);
    addProcess(out);
    RuntimeMXBean runtime = ManagementFactory.getRuntimeMXBean();
    MetricLabels version =
        MetricLabels.of(
            "version", System.getProperty("java.runtime.version", "unknown"),
            "vendor", runtime.getVmVendor(),
            "runtime", System.getProperty("java.runtime.name", "unknown"));
    out.gauge("jvm_info", "JVM version information.").add(version, 1);
    out.gauge("jvm_runtime_info", "JVM version information.").add(version, 1);
  }

  private static void addMemory(PrometheusWriter out) {
    Map<MetricLabels, MemoryUsage> areas = new LinkedHashMap<>();
    var memory = ManagementFactory.getMemoryMXBean();
    areas.put(MetricLabels.of("area", "heap"), memory.getHeapMemoryUsage());
    areas.put(MetricLabels.of("area", "nonheap"), memory.getNonHeapMemoryUsage());
    addUsage(out, "jvm_memory", "a JVM memory area", areas);
    Map<MetricLabels, MemoryUsage> pools = new LinkedHashMap<>();
    for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
      pools.put(MetricLabels.of("pool", pool.getName()), pool.getUsage());
    }
    addUsage(out, "jvm_memory_pool", "a JVM memory pool", pools);
  }

  private static void addUsage(
      PrometheusWriter out, String name, String subject, Map<MetricLabels, MemoryUsage> usages) {
    for (String pattern : List.of(name + "_bytes_%s", name + "_%s_bytes")) {
      addEach(
          out, pattern.formatted("used"), "Used bytes of " + subject, usages, MemoryUsage::getUsed);
      addEach(
          out,
          pattern.formatted("committed"),
          "Committed bytes of " + subject,
          usages,
          MemoryUsage::getCommitted);
      addEach(
          out,
          pattern.formatted("max"),
          "Maximum bytes of " + subject,
          usages,
          MemoryUsage::getMax);
      addEach(
          out,
          pattern.formatted("init"),
          "Initial bytes of " + subject,
          usages,
          MemoryUsage::getInit);
    }
  }

  private static <T> void addEach(
      PrometheusWriter out,
      String name,
      String help,
      Map<MetricLabels, T> byLabel,
      ToLongFunction<T> value) {
    PrometheusWriter.Family family = out.gauge(name, help);
    byLabel.forEach((labels, t) -> family.add(labels, (double) value.applyAsLong(t)));
  }

  private static void addBufferPools(PrometheusWriter out) {
    Map<MetricLabels, BufferPoolMXBean> pools = new LinkedHashMap<>();
    for (var pool : ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class)) {
      pools.put(MetricLabels.of("pool", pool.getName()), pool);
    }
    String name = "jvm_buffer_pool_";
    addEach(
        out,
        name + "used_bytes",
        "Used bytes of a JVM buffer pool",
        pools,
        BufferPoolMXBean::getMemoryUsed);
    addEach(
        out,
        name + "capacity_bytes",
        "Capacity in bytes of a JVM buffer pool",
        pools,
        BufferPoolMXBean::getTotalCapacity);
    addEach(
        out,
        name + "used_buffers",
        "Number of buffers in a JVM buffer pool",
        pools,
        BufferPoolMXBean::getCount);
  }

  private static void addCollectors(PrometheusWriter out) {
    PrometheusWriter.Family collections =
        out.summary("jvm_gc_collection_seconds", "Time spent in garbage collection, in seconds.");
    for (GarbageCollectorMXBean gc : ManagementFactory.getGarbageCollectorMXBeans()) {
      MetricLabels collector = MetricLabels.of("gc", gc.getName());
      collections.add("_count", collector, (double) gc.getCollectionCount());
      collections.add("_sum", collector, gc.getCollectionTime() / MILLIS);
    }
  }

  private static void addClasses(PrometheusWriter out) {
    var classes = ManagementFactory.getClassLoadingMXBean();
    for (String name : List.of("jvm_classes_loaded", "jvm_classes_currently_loaded")) {
      gauge(out, name, "Number of classes currently loaded.", classes.getLoadedClassCount());
    }
    counter(
        out,
        "jvm_classes_loaded_total",
        "Total number of classes loaded since startup.",
        (double) classes.getTotalLoadedClassCount());
    counter(
        out,
        "jvm_classes_unloaded_total",
        "Total number of classes unloaded since startup.",
        (double) classes.getUnloadedClassCount());
  }

  private static void addThreads(PrometheusWriter out) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    gauge(out, "jvm_threads_current", "Current number of threads.", threads.getThreadCount());
    gauge(
        out,
        "jvm_threads_daemon",
        "Current number of daemon threads.",
        threads.getDaemonThreadCount());
    gauge(out, "jvm_threads_peak", "Peak number of threads.", threads.getPeakThreadCount());
    counter(
        out,
        "jvm_threads_started_total",
        "Total number of threads started.",
        (double) threads.getTotalStartedThreadCount());
    gauge(
        out,
        "jvm_threads_deadlocked",
        "Number of deadlocked threads.",
        length(threads.findDeadlockedThreads()));
    gauge(
        out,
        "jvm_threads_deadlocked_monitor",
        "Number of threads deadlocked on object monitors.",
        length(threads.findMonitorDeadlockedThreads()));
    Map<Thread.State, Integer> byState = new EnumMap<>(Thread.State.class);
    for (Thread.State state : Thread.State.values()) {
      byState.put(state, 0);
    }
    for (ThreadInfo thread : threads.getThreadInfo(threads.getAllThreadIds(), 0)) {
      if (thread != null) {
        // The ThreadInfo is null if the thread has terminated in the meantime.
        byState.merge(thread.getThreadState(), 1, Integer::sum);
      }
    }
    PrometheusWriter.Family states =
        out.gauge("jvm_threads_state", "Current number of threads by state.");
    byState.forEach((state, count) -> states.add(MetricLabels.of("state", state.name()), count));
  }

  private static int length(long @Nullable [] ids) {
    return ids == null ? 0 : ids.length;
  }

  private static void addProcess(PrometheusWriter out) {
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
      counter(
          out,
          "process_cpu_seconds_total",
          "Total CPU time used, in seconds.",
          unix.getProcessCpuTime() / NANOS);
      gauge(
          out,
          "process_open_fds",
          "Number of open file descriptors.",
          (double) unix.getOpenFileDescriptorCount());
      gauge(
          out,
          "process_max_fds",
          "Maximum number of open file descriptors.",
          (double) unix.getMaxFileDescriptorCount());
    }
    gauge(
        out,
        "process_start_time_seconds",
        "Start time of the process, in seconds since the Unix epoch.",
        ManagementFactory.getRuntimeMXBean().getStartTime() / MILLIS);
    try {
      for (String line : Files.readAllLines(Path.of("/proc/self/status"))) {
        if (line.startsWith("VmSize:")) {
          gauge(out, "process_virtual_memory_bytes", "Virtual memory size in bytes.", bytes(line));
        } else if (line.startsWith("VmRSS:")) {
          gauge(
              out, "process_resident_memory_bytes", "Resident memory size in bytes.", bytes(line));
        }
      }
    } catch (IOException notLinux) {
      // The virtual and resident memory metrics are omitted on systems without /proc.
      return;
    }
  }

  /**
   * Parses a line of {@code /proc/self/status}, such as {@code VmRSS: 1234 kB}, and returns the
   * size in bytes.
   */
  private static double bytes(String line) {
    List<String> words = List.of(line.trim().split("\\s+"));
    return Double.parseDouble(words.get(1)) * BYTES_PER_KIB;
  }

  private static void gauge(PrometheusWriter out, String name, String help, double value) {
    out.gauge(name, help).add(MetricLabels.NONE, value);
  }

  private static void counter(PrometheusWriter out, String name, String help, double value) {
    out.counter(name, help).add(MetricLabels.NONE, value);
  }
}
