package io.castellan.server.tool.bundle;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.castellan.server.config.ConfigException;
import io.castellan.server.lane.TimeLimit;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;

/** A zip file that only its owner can read, and the list of what it holds and lacks. */
final class BundleArchive implements AutoCloseable {
  private static final int STEP_SECONDS = 40;

  /**
   * The table of contents.
   *
   * @param missing what could not be collected, each with the reason
   * @param notes what does not exist, or was left out on purpose
   */
  record Contents(String archive, List<String> files, List<String> missing, List<String> notes) {
    List<String> lines() {
      return Stream.of(
              files.stream().map(file -> "  " + file),
              notes.stream().map(note -> "Note: " + note),
              missing.stream().map(gap -> "Missing: " + gap))
          .flatMap(lines -> lines)
          .toList();
    }
  }

  private final Path path;
  private final Redactor redactor;
  private final ZipOutputStream zip;
  private final List<String> files = new ArrayList<>();
  private final List<String> missing = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private boolean finished;

  BundleArchive(Path path, Redactor redactor) throws IOException {
    this.path = path;
    this.redactor = redactor;
    try {
      zip =
          new ZipOutputStream(
              new BufferedOutputStream(
                  Channels.newOutputStream(
                      Files.newByteChannel(
                          path,
                          Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                          PosixFilePermissions.asFileAttribute(
                              PosixFilePermissions.fromString("rw-------"))))));
    } catch (FileAlreadyExistsException e) {
      throw new ConfigException(path + " exists. Name a new file with --output");
    } catch (IOException e) {
      throw new IOException("Cannot create " + reason(e) + ". Name another file with --output", e);
    }
  }

  /** Returns the result of a step, or null after recording why there is none. */
  <T> @Nullable T attempt(String what, Callable<T> step) throws InterruptedException {
    try {
      return TimeLimit.call(STEP_SECONDS * 1000L, step);
    } catch (TimeoutException e) {
      missing(what, "no result within " + STEP_SECONDS + " s");
    } catch (IOException | RuntimeException e) {
      missing(what, reason(e));
    }
    return null;
  }

  /** Adds a file if its source delivers. Throws only if the archive cannot be written. */
  void add(String name, Callable<String> source) throws IOException, InterruptedException {
    String text = attempt(name, source);
    if (text != null) {
      write(name, text);
    }
  }

  void write(String name, String text) throws IOException {
    String plain = name.replaceAll("[^\\w./@-]", "_");
    String unique = files.contains(plain) ? plain + "~" + files.size() : plain;
    zip.putNextEntry(new ZipEntry(unique));
    zip.write(redactor.hideKnown(text).getBytes(UTF_8));
    files.add(unique);
  }

  void missing(String what, String reason) {
    missing.add(what + ": " + Redactor.hideLikely(reason));
  }

  void note(String text) {
    notes.add(text);
  }

  static String reason(Exception failure) {
    if (failure instanceof AccessDeniedException) {
      return failure.getMessage() + ": permission denied";
    } else if (failure instanceof NoSuchFileException) {
      return failure.getMessage() + ": no such file or directory";
    }
    return requireNonNullElse(failure.getMessage(), failure.toString());
  }

  Contents finish() throws IOException {
    missing.replaceAll(redactor::hideKnown);
    var contents = new Contents(path.toString(), files, missing, notes);
    write("contents.txt", String.join("\n", contents.lines()) + "\n");
    zip.close();
    finished = true;
    return contents;
  }

  /** Deletes an archive that was not finished. */
  @Override
  public void close() throws IOException {
    try (zip) {
      if (!finished) {
        Files.deleteIfExists(path);
      }
    }
  }
}
