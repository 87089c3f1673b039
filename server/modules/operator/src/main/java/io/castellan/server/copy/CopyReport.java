package io.castellan.server.copy;

import static io.castellan.server.text.NumberAndTimeFormatter.bytes;
import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static io.castellan.server.text.NumberAndTimeFormatter.time;

import io.castellan.server.lane.Clock;
import io.castellan.server.logging.LogMessageEscaper;
import java.io.PrintStream;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Prints what a command has to say. Names from a cluster cannot forge lines. Any thread may print.
 */
public final class CopyReport {
  private static final long REPEAT_MS = 600_000;

  private final PrintStream out;
  private final Set<String> said = new HashSet<>();
  private long forgottenAtMs = Clock.SYSTEM.monotonicMs();
  private String lastProgress = "";

  public CopyReport(PrintStream out) {
    this.out = out;
  }

  public void line(String text) {
    out.println(LogMessageEscaper.escape(text));
    out.flush();
  }

  /** Prints a sentence, unless it was printed in the last minutes. */
  public synchronized void notice(String sentence) {
    if (Clock.SYSTEM.monotonicMs() - forgottenAtMs > REPEAT_MS) {
      said.clear();
      forgottenAtMs = Clock.SYSTEM.monotonicMs();
    }
    if (said.add(sentence)) {
      line(sentence);
    }
  }

  void progress(Collection<CopyCursor> cursors, long copiedBytes, long bytesPerSecond) {
    StringBuilder text =
        new StringBuilder(
            "Copied %s at %s/s. Lag: %s in %s."
                .formatted(
                    bytes(copiedBytes),
                    bytes(bytesPerSecond),
                    count(cursors.stream().mapToLong(CopyCursor::lag).sum(), "offset"),
                    count(cursors.size(), "partition")));
    for (CopyCursor.State state : List.of(CopyCursor.State.STOPPED, CopyCursor.State.WAITING)) {
      List<CopyCursor> held = cursors.stream().filter(cursor -> cursor.state == state).toList();
      if (!held.isEmpty()) {
        text.append(held.size() == 1 ? " " : " With " + count(held.size() - 1L, "other") + ", ")
            .append(held.get(0));
      }
    }
    if (!lastProgress.contentEquals(text)) {
      lastProgress = text.toString();
      line(time(Clock.SYSTEM.wallClockMs()) + " " + text);
    }
  }
}
