package io.castellan.server.logging;

import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tells {@code castellan start} what a starting server waits for, in the file that {@code
 * -Dcastellan.progressFile} names. The script cannot read the log for that, because a logging file
 * may move, reformat or silence it. The script creates the file, and deletes it when it ends.
 */
public final class StartupProgress {
  private static final Set<String> states = new TreeSet<>();
  private static @Nullable String file = System.getProperty("castellan.progressFile");

  private StartupProgress() {}

  /** Says whether the server waits for a ZooKeeper leader or for its controllers. */
  public static void lacksQuorum(boolean holds) {
    update("no quorum", holds);
  }

  /** Says whether the broker is not back in its ISRs yet. */
  public static void catchingUp(boolean holds) {
    update("catching up", holds);
  }

  /** Has the script print a warning. */
  public static void warn(String text) {
    update("warning: " + LogMessageEscaper.escape(text), true);
  }

  static void configuredBy(Path loggingFile) {
    update("configured by " + loggingFile, true);
  }

  private static synchronized void update(String state, boolean holds) {
    if (file != null && (holds ? states.add(state) : states.remove(state))) {
      try {
        Files.write(Path.of(file), states, WRITE, TRUNCATE_EXISTING);
      } catch (IOException scriptHasEnded) {
        file = null;
      }
    }
  }
}
