package io.castellan.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.UnixOperatingSystemMXBean;
import io.castellan.testing.Await;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.management.ObjectName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.xerial.snappy.Snappy;

/**
 * Tests that repeatedly starting and stopping embedded servers leaks no resources. It runs in its
 * own JVM, so that other tests' threads and open files are not counted.
 */
@Tag("slow")
class ResourceLeakTest {
  private static final int CYCLES = 50;

  /**
   * The allowed heap growth, about 60 KiB per start-stop cycle. It is not zero, because some
   * classes and caches are loaded late.
   */
  private static final long MAX_HEAP_GROWTH_BYTES = 3 << 20;

  /**
   * The allowed growth of direct memory. It is not zero, because a buffer pool may allocate another
   * chunk.
   */
  private static final long MAX_DIRECT_GROWTH_BYTES = 8 << 20;

  @Test
  void fiftyServerRestartsLeakNoThreadsFilesOrMemory(@TempDir Path directory) throws Exception {
    Path temporary = Files.createDirectory(directory.resolve("tmp"));
    Path output = directory.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + temporary,
                "-Dcastellan.log.level=ERROR",
                "-cp",
                System.getProperty("java.class.path"),
                ResourceLeakTest.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertTrue(process.waitFor(5, TimeUnit.MINUTES), "the JVM did not exit");
      assertEquals(0, process.exitValue(), Files.readString(output));
    } finally {
      process.destroyForcibly();
    }
  }

  public static void main(String[] args) throws Throwable {
    Set<ObjectName> mbeans = mbeans();
    Set<Thread> threads = Thread.getAllStackTraces().keySet();
    Map<Object, Object> properties = Map.copyOf(System.getProperties());
    // Load Snappy before listing the temporary files. The Kafka client's Snappy extracts a native
    // library that stays on disk until the JVM exits, which would look like a leak.
    var _ = Snappy.maxCompressedLength(0);
    Set<Path> files = temporaryFiles();
    // Warm up with a few start-stop cycles before measuring, so that class loading, open jars and
    // buffer pools do not look like leaks.
    for (int number : List.of(0, 1, 10)) {
      cycle(number);
    }
    long descriptors = openDescriptors();
    long heap = usedHeap();
    long direct = usedDirectMemory();

    for (int i = 0; i < CYCLES; i++) {
      cycle(i);
    }

    // Count the open file descriptors first, because a garbage collection could close leaked ones
    // and hide the leak.
    assertTrue(openDescriptors() <= descriptors, descriptors + " -> " + openDescriptors());
    Await.eventually(
        "the threads to end",
        Duration.ofSeconds(5),
        () -> {
          Set<Thread> left = new HashSet<>(Thread.getAllStackTraces().keySet());
          left.removeAll(threads);
          assertEquals(Set.of(), left);
        });
    assertEquals(files, temporaryFiles());
    assertEquals(mbeans, mbeans());
    // Ignore user.timezone, because the JDK sets it on first use.
    System.getProperties().remove("user.timezone");
    assertEquals(properties, Map.copyOf(System.getProperties()));
    Await.eventually(
        "the memory to be freed",
        Duration.ofSeconds(5),
        () -> {
          long heapGrowth = usedHeap() - heap;
          long directGrowth = usedDirectMemory() - direct;
          assertTrue(heapGrowth < MAX_HEAP_GROWTH_BYTES, "heap grew by " + heapGrowth);
          assertTrue(
              directGrowth < MAX_DIRECT_GROWTH_BYTES, "direct memory grew by " + directGrowth);
        });
  }

  private static void cycle(int number) throws Exception {
    int nodes = number == 0 ? 3 : 1;
    try (EmbeddedCastellan castellan =
        EmbeddedCastellan.builder().nodes(nodes).topic("orders", 2).start()) {
      if (number % 10 == 0) {
        String servers = castellan.bootstrapServers();
        String codec = number % 20 == 0 ? "snappy" : "zstd";
        KafkaTestClients.send(
            Map.of("bootstrap.servers", servers, "compression.type", codec), "orders", "a");
        KafkaTestClients.receive(servers, "orders", 1);
      }
      if (number % 2 == 1) {
        castellan.node(1).stop();
      }
    }
  }

  private static Set<Path> temporaryFiles() throws IOException {
    try (Stream<Path> files = Files.list(Path.of(System.getProperty("java.io.tmpdir")))) {
      return Set.copyOf(files.toList());
    }
  }

  private static Set<ObjectName> mbeans() {
    return ManagementFactory.getPlatformMBeanServer().queryNames(null, null);
  }

  private static long openDescriptors() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? unix.getOpenFileDescriptorCount()
        : 0;
  }

  private static long usedHeap() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  private static long usedDirectMemory() {
    return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
        .mapToLong(BufferPoolMXBean::getMemoryUsed)
        .sum();
  }
}
