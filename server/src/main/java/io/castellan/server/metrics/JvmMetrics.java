package io.castellan.server.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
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
 * uses and dashboards expect. Stateless.
 */
public final class JvmMetrics {
  private static final double MILLIS = 1e3;
  private static final double NANOS = 1e9;
  private static final int BYTES_PER_KIB = 1024;

  private JvmMetrics() {}

  /** Adds all JVM and process metrics, which takes a few milliseconds. */
  public static void addTo(PrometheusTextWriter text) {
    addMemory(text);
    addBufferPools(text);
    addCollectors(text);
    addClasses(text);
    addThreads(text);
    addProcess(text);
    RuntimeMXBean runtime = ManagementFactory.getRuntimeMXBean();
    String version =
        PrometheusTextWriter.label("version", System.getProperty("java.runtime.version", "unknown"))
            + PrometheusTextWriter.label("vendor", runtime.getVmVendor())
            + PrometheusTextWriter.label(
                "runtime", System.getProperty("java.runtime.name", "unknown"));
    text.gauge("jvm_info", "JVM version information.", samples -> samples.accept(version, 1));
  }

  private static void addMemory(PrometheusTextWriter text) {
    Map<String, MemoryUsage> areas = new LinkedHashMap<>();
    var memory = ManagementFactory.getMemoryMXBean();
    areas.put(PrometheusTextWriter.label("area", "heap"), memory.getHeapMemoryUsage());
    areas.put(PrometheusTextWriter.label("area", "nonheap"), memory.getNonHeapMemoryUsage());
    addUsage(text, "jvm_memory_bytes", "a JVM memory area", areas);
    Map<String, MemoryUsage> pools = new LinkedHashMap<>();
    for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
      pools.put(PrometheusTextWriter.label("pool", pool.getName()), pool.getUsage());
    }
    addUsage(text, "jvm_memory_pool_bytes", "a JVM memory pool", pools);
  }

  private static void addUsage(
      PrometheusTextWriter text, String name, String subject, Map<String, MemoryUsage> usages) {
    addEach(text, name + "_used", "Used bytes of " + subject, usages, MemoryUsage::getUsed);
    addEach(
        text,
        name + "_committed",
        "Committed bytes of " + subject,
        usages,
        MemoryUsage::getCommitted);
    addEach(text, name + "_max", "Maximum bytes of " + subject, usages, MemoryUsage::getMax);
    addEach(text, name + "_init", "Initial bytes of " + subject, usages, MemoryUsage::getInit);
  }

  private static <T> void addEach(
      PrometheusTextWriter text,
      String name,
      String help,
      Map<String, T> byLabel,
      ToLongFunction<T> value) {
    text.gauge(
        name,
        help,
        samples ->
            byLabel.forEach((label, t) -> samples.accept(label, (double) value.applyAsLong(t))));
  }

  private static void addBufferPools(PrometheusTextWriter text) {
    Map<String, BufferPoolMXBean> pools = new LinkedHashMap<>();
    for (var pool : ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class)) {
      pools.put(PrometheusTextWriter.label("pool", pool.getName()), pool);
    }
    String name = "jvm_buffer_pool_";
    addEach(
        text,
        name + "used_bytes",
        "Used bytes of a JVM buffer pool",
        pools,
        BufferPoolMXBean::getMemoryUsed);
    addEach(
        text,
        name + "capacity_bytes",
        "Capacity in bytes of a JVM buffer pool",
        pools,
        BufferPoolMXBean::getTotalCapacity);
    addEach(
        text,
        name + "used_buffers",
        "Number of buffers in a JVM buffer pool",
        pools,
        BufferPoolMXBean::getCount);
  }

  private static void addCollectors(PrometheusTextWriter text) {
    Map<String, double[]> byCollector = new LinkedHashMap<>();
    for (GarbageCollectorMXBean gc : ManagementFactory.getGarbageCollectorMXBeans()) {
      byCollector.put(
          PrometheusTextWriter.label("gc", gc.getName()),
          new double[] {gc.getCollectionCount(), gc.getCollectionTime() / MILLIS});
    }
    text.countAndSum(
        "jvm_gc_collection_seconds", "Time spent in garbage collection, in seconds.", byCollector);
  }

  private static void addClasses(PrometheusTextWriter text) {
    var classes = ManagementFactory.getClassLoadingMXBean();
    gauge(
        text,
        "jvm_classes_loaded",
        "Number of classes currently loaded.",
        classes.getLoadedClassCount());
    counter(
        text,
        "jvm_classes_loaded_total",
        "Total number of classes loaded since startup.",
        (double) classes.getTotalLoadedClassCount());
    counter(
        text,
        "jvm_classes_unloaded_total",
        "Total number of classes unloaded since startup.",
        (double) classes.getUnloadedClassCount());
  }

  private static void addThreads(PrometheusTextWriter text) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    gauge(text, "jvm_threads_current", "Current number of threads.", threads.getThreadCount());
    gauge(
        text,
        "jvm_threads_daemon",
        "Current number of daemon threads.",
        threads.getDaemonThreadCount());
    gauge(text, "jvm_threads_peak", "Peak number of threads.", threads.getPeakThreadCount());
    counter(
        text,
        "jvm_threads_started_total",
        "Total number of threads started.",
        (double) threads.getTotalStartedThreadCount());
    gauge(
        text,
        "jvm_threads_deadlocked",
        "Number of deadlocked threads.",
        length(threads.findDeadlockedThreads()));
    gauge(
        text,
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
    text.gauge(
        "jvm_threads_state",
        "Current number of threads by state.",
        samples ->
            byState.forEach(
                (state, count) ->
                    samples.accept(PrometheusTextWriter.label("state", state.name()), count)));
  }

  private static int length(long @Nullable [] ids) {
    return ids == null ? 0 : ids.length;
  }

  private static void addProcess(PrometheusTextWriter text) {
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
      counter(
          text,
          "process_cpu_seconds_total",
          "Total CPU time used, in seconds.",
          unix.getProcessCpuTime() / NANOS);
      gauge(
          text,
          "process_open_fds",
          "Number of open file descriptors.",
          (double) unix.getOpenFileDescriptorCount());
      gauge(
          text,
          "process_max_fds",
          "Maximum number of open file descriptors.",
          (double) unix.getMaxFileDescriptorCount());
    }
    gauge(
        text,
        "process_start_time_seconds",
        "Start time of the process, in seconds since the Unix epoch.",
        ManagementFactory.getRuntimeMXBean().getStartTime() / MILLIS);
    try {
      for (String line : Files.readAllLines(Path.of("/proc/self/status"))) {
        if (line.startsWith("VmSize:")) {
          gauge(text, "process_virtual_memory_bytes", "Virtual memory size in bytes.", bytes(line));
        } else if (line.startsWith("VmRSS:")) {
          gauge(
              text, "process_resident_memory_bytes", "Resident memory size in bytes.", bytes(line));
        }
      }
    } catch (IOException notLinux) {
      // The virtual and resident memory metrics are omitted on systems without /proc.
      return;
    }
  }

  /** Parses a line such as {@code VmRSS: 1234 kB}. */
  private static double bytes(String line) {
    List<String> words = List.of(line.trim().split("\\s+"));
    return Double.parseDouble(words.get(1)) * BYTES_PER_KIB;
  }

  private static void gauge(PrometheusTextWriter text, String name, String help, double value) {
    text.gauge(name, help, samples -> samples.accept("", value));
  }

  private static void counter(PrometheusTextWriter text, String name, String help, double value) {
    text.counter(name, help, samples -> samples.accept("", value));
  }
}
