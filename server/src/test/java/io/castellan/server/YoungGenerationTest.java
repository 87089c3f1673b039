package io.castellan.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs each case in its own JVM, because the sizer changes that JVM's heap. */
@Timeout(60)
class YoungGenerationTest {
  private static final String SERIAL = "-XX:+UseSerialGC";

  @Test
  void growsEdenWhenCollectionsAreFrequent() throws Exception {
    assertEquals("watching sized", outcome(0, 100, SERIAL));
  }

  @Test
  void keepsEdenSmallWhenIdle() throws Exception {
    assertEquals("watching same", outcome(0, 10, SERIAL));
  }

  @Test
  void doesNotResizeHeapThatIsAlreadyLarge() throws Exception {
    assertEquals("watching same", outcome(80, 600, SERIAL));
  }

  @Test
  void doesNotOverrideOperatorGcFlags() throws Exception {
    assertEquals("ended same", outcome(0, 100, SERIAL, "-XX:MinHeapFreeRatio=30"));
    assertEquals("other collector", outcome(0, 100, "-XX:+UseG1GC"));
  }

  @Test
  void givesUpWhenExplicitGcIsDisabled() throws Exception {
    assertEquals("ended same", outcome(0, 100, SERIAL, "-XX:+DisableExplicitGC"));
  }

  private static String outcome(int keptMib, int garbageMib, String... flags) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xms24m", "-Xmx1g", "-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(flags));
    command.addAll(List.of(Load.class.getName(), "" + keptMib, "" + garbageMib));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      assertEquals(0, process.waitFor(), output);
      return output.substring(output.lastIndexOf('\n') + 1);
    } finally {
      process.destroyForcibly();
    }
  }

  /**
   * Retains the given MiB, allocates the given MiB of garbage per interval, and prints how eden
   * changed.
   */
  static final class Load {
    private static final List<byte[]> KEPT = new ArrayList<>();

    private Load() {}

    public static void main(String[] mib) {
      YoungGeneration young = YoungGeneration.ofSerialCollector();
      if (young == null) {
        System.out.print("other collector");
        return;
      }
      for (int kib = Integer.parseInt(mib[0]) << 10; kib >= 0; kib--) {
        KEPT.add(new byte[1024]);
      }
      boolean changed = false;
      boolean watching = true;
      for (int interval = 0; watching && interval < 4; interval++) {
        for (int kib = Integer.parseInt(mib[1]) << 10; kib > 0; kib--) {
          KEPT.set(0, new byte[1024]);
        }
        long before = YoungGeneration.edenBytes();
        watching = young.adjust();
        changed |= YoungGeneration.edenBytes() != before;
      }
      long after = YoungGeneration.edenBytes();
      boolean sized = after >= 25 << 20 && after <= 60 << 20;
      System.out.print(watching ? "watching " : "ended ");
      System.out.print(!changed ? "same" : sized ? "sized" : after + " bytes");
    }
  }
}
