package io.castellan.testing;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * What operators do with volumes without losing a record. Afterwards a deployment must start
 * unattended. The same operations run on Castellan and, as the control, on the original servers.
 */
public enum HarmlessOperation {
  /** A copy while running, a restart, and {@code cp -a old/* new/} after a stop. */
  COPIED_IN_TWO_PASSES,
  /** The same, but the second pass takes only the files that the original would have. */
  COPIED_WITHOUT_STATE,
  SNAPSHOTS_IN_ORDER,
  SNAPSHOTS_IN_REVERSE,
  /** One volume is put back as it was just before a clean stop. */
  FIRST_FROM_BEFORE_STOP,
  LAST_FROM_BEFORE_STOP,
  /** One volume is put back as it was before a run in which no client wrote. */
  FIRST_FROM_EARLIER_RUN,
  LAST_FROM_EARLIER_RUN,
  FIXTURE_REUSED,
  /**
   * The same with {@code rm -r dir/*} and {@code cp -a copy/* dir}, which keeps the hidden files.
   */
  FIXTURE_PUT_BACK,
  RESET,
  CRASH_LOOP;

  /** A deployment with its clients. */
  public interface Subject {
    /** Returns the volumes of all servers. The first has the metadata. */
    List<Path> volumes();

    /**
     * Starts all servers once. This or the next {@link #write} fails if an earlier write is
     * missing.
     */
    void start() throws Exception;

    void stop() throws Exception;

    void kill() throws Exception;

    /** Writes, and waits until every replica has that. */
    void write() throws Exception;

    /** Returns an action that forgets the writes which follow this call. */
    Runnable mark();
  }

  /** Takes a deployment that has never run, and leaves it running. */
  public void run(Subject subject) throws Exception {
    Runnable forgetAll = subject.mark();
    subject.start();
    subject.write();
    List<Path> volumes = select(subject.volumes());
    switch (this) {
      case COPIED_IN_TWO_PASSES, COPIED_WITHOUT_STATE -> {
        backUp(volumes, "");
        if (this == COPIED_IN_TWO_PASSES) {
          subject.stop();
          subject.start();
        }
        subject.write();
        subject.stop();
        backUp(volumes, this == COPIED_IN_TWO_PASSES ? "\\..*" : ".*castellan\\.state");
      }
      case SNAPSHOTS_IN_ORDER, SNAPSHOTS_IN_REVERSE -> {
        for (Path volume : volumes) {
          // Sleep so that an idle KRaft controller commits records between two snapshots.
          TimeUnit.MILLISECONDS.sleep(1500);
          backUp(List.of(volume), "");
        }
        subject.kill();
      }
      case FIRST_FROM_BEFORE_STOP, LAST_FROM_BEFORE_STOP -> {
        backUp(volumes, "");
        subject.stop();
      }
      case FIRST_FROM_EARLIER_RUN, LAST_FROM_EARLIER_RUN, FIXTURE_REUSED, FIXTURE_PUT_BACK -> {
        subject.stop();
        backUp(volumes, this == FIXTURE_PUT_BACK ? "\\..*" : "");
        Runnable forget = subject.mark();
        subject.start();
        if (this == FIXTURE_REUSED || this == FIXTURE_PUT_BACK) {
          subject.write();
        }
        subject.stop();
        if (this == FIXTURE_PUT_BACK) {
          backUpHiddenFiles(volumes);
        }
        forget.run();
      }
      case RESET -> {
        subject.stop();
        forgetAll.run();
      }
      case CRASH_LOOP -> {
        for (int crash = 0; crash < 2; crash++) {
          subject.kill();
          subject.start();
        }
        subject.kill();
      }
    }
    for (Path volume : volumes) {
      Files.move(volume, volume.resolveSibling("replaced-" + volume.getFileName()));
      Files.move(Files.createDirectories(copyOf(volume)), volume);
    }
    subject.start();
    subject.write();
  }

  /** Returns the volumes that are replaced by their copies, in the order of copying. */
  private List<Path> select(List<Path> all) {
    List<Path> reversed = new ArrayList<>(all);
    Collections.reverse(reversed);
    return switch (this) {
      case FIRST_FROM_BEFORE_STOP, FIRST_FROM_EARLIER_RUN -> all.subList(0, 1);
      case LAST_FROM_BEFORE_STOP, LAST_FROM_EARLIER_RUN -> reversed.subList(0, 1);
      case SNAPSHOTS_IN_REVERSE -> reversed;
      case CRASH_LOOP -> List.of();
      default -> all;
    };
  }

  private static Path copyOf(Path volume) {
    return volume.resolveSibling("copy-" + volume.getFileName());
  }

  private static void backUp(List<Path> volumes, String skipped) throws IOException {
    for (Path volume : volumes) {
      copy(volume, Path.of(""), skipped);
    }
  }

  private static void backUpHiddenFiles(List<Path> volumes) throws IOException {
    for (Path volume : volumes) {
      try (DirectoryStream<Path> hidden = Files.newDirectoryStream(volume, ".*")) {
        for (Path file : hidden) {
          copy(volume, volume.relativize(file), "");
        }
      }
    }
  }

  private static void copy(Path volume, Path name, String skipped) throws IOException {
    Path target = copyOf(volume).resolve(name);
    String[] children = volume.resolve(name).toFile().list();
    if (children != null) {
      Files.createDirectories(target);
      // Segments go last: in a snapshot, no log ends before the commit offset that is beside it.
      Arrays.sort(children, Collections.reverseOrder());
      for (String child : children) {
        copy(volume, name.resolve(child), skipped);
      }
    } else if (!name.toString().matches(skipped)) {
      try {
        Files.copy(volume.resolve(name), target, StandardCopyOption.REPLACE_EXISTING);
      } catch (NoSuchFileException e) {
        // A running server has renamed a temporary file.
      }
    }
  }
}
