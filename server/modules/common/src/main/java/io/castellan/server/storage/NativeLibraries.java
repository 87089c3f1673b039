package io.castellan.server.storage;

import com.github.luben.zstd.util.Native;
import io.castellan.server.lifecycle.EmbeddedModeFlag;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.xerial.snappy.Snappy;
import org.xerial.snappy.SnappyError;

/**
 * Loads the native libraries that are packed in jars, even if {@code java.io.tmpdir} is read-only,
 * full or mounted {@code noexec}. Thread-safe.
 *
 * <p>A library is extracted into a new directory that only this user can access, and the directory
 * is deleted as soon as the library is loaded. Each candidate directory is tested before it is
 * used. A failed load cannot simply be retried, because the JVM never reruns a static initializer
 * that has failed.
 */
public final class NativeLibraries {
  private static final Logger log = LoggerFactory.getLogger(NativeLibraries.class);

  /**
   * The free disk space that a directory needs, enough to extract any one of the native libraries.
   */
  private static final long LIBRARY_BYTES = 4 << 20;

  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final String SNAPPY_DIRECTORY = "org.xerial.snappy.tempdir";
  private static final String NETTY_DIRECTORY = "io.netty.native.workdir";

  private static final Library SNAPPY = new Library("snappy");
  private static final Library ZSTD = new Library("zstd");

  private static volatile List<Path> fallbacks = List.of();

  private NativeLibraries() {}

  /**
   * Sets the directories into which native libraries are extracted if {@code java.io.tmpdir} is
   * unusable. They are tried in order and need not exist.
   */
  public static void setFallbackDirectories(List<Path> directories) {
    fallbacks = List.copyOf(directories);
  }

  /**
   * Loads snappy-java's library if it is not loaded yet.
   *
   * @throws NativeLibraryException if it cannot be loaded
   * @throws StorageException if the process is currently out of file descriptors
   */
  public static void requireSnappy() {
    if (!SNAPPY.loaded) {
      SNAPPY.load(
          candidates(SNAPPY_DIRECTORY),
          isSet(
              "org.xerial.snappy.lib.path",
              "org.xerial.snappy.use.systemlib",
              "org.xerial.snappy.disable.bundled.libs"),
          NativeLibraries::loadSnappy);
    }
  }

  private static void loadSnappy(Path directory) {
    if (EmbeddedModeFlag.isEnabled()) {
      // The server is embedded in another application, so leave snappy-java's extraction directory
      // property unset: the application's own copy of snappy-java would read it too. Instead,
      // extract to the default directory and delete the file afterwards.
      Snappy.maxCompressedLength(0);
      Snappy.cleanUp();
    } else {
      withProperty(SNAPPY_DIRECTORY, directory, () -> Snappy.maxCompressedLength(0));
    }
  }

  /** Loads zstd-jni's library if it is not loaded yet. Throws as {@link #requireSnappy} does. */
  public static void requireZstd() {
    if (!ZSTD.loaded) {
      ZSTD.load(
          candidates("ZstdTempFolder"),
          isSet("ZstdNativePath"),
          directory -> Native.load(directory.toFile()));
    }
  }

  /** Loads Netty's epoll library. If no directory is usable, the server falls back to Java NIO. */
  public static void loadNetty(Runnable loader) {
    List<String> problems = loadNetty("epoll", loader);
    if (!problems.isEmpty()) {
      log.warn(
          "Cannot extract the native epoll library, falling back to NIO. Set -Djava.io.tmpdir to a"
              + " writable directory that is not mounted noexec tried={}",
          problems);
    }
  }

  /**
   * Sets the directory to which Netty extracts its native libraries, and then runs code that loads
   * one of them. Does nothing if the operator has already set that directory.
   *
   * <p>Netty reads the setting only once and reuses the directory for its next library. It is
   * therefore given the candidate directory itself, not a temporary subdirectory. Netty creates a
   * private file there and deletes it after loading.
   *
   * @return the reasons why no directory is usable; empty if one is usable
   */
  public static synchronized List<String> loadNetty(String name, Runnable loader) {
    List<String> problems = new ArrayList<>();
    boolean usable =
        isSet(NETTY_DIRECTORY)
            || new Library(name)
                .tryAll(
                    candidates("io.netty.tmpdir"),
                    tested -> withProperty(NETTY_DIRECTORY, tested.resolveSibling(""), loader),
                    problems);
    return usable ? List.of() : problems;
  }

  private static List<Path> candidates(String property) {
    Set<Path> all = new LinkedHashSet<>();
    all.add(Path.of(System.getProperty(property, System.getProperty("java.io.tmpdir"))));
    all.addAll(fallbacks);
    return List.copyOf(all);
  }

  private static boolean isSet(String... properties) {
    for (String property : properties) {
      if (!System.getProperty(property, "false").equals("false")) {
        return true;
      }
    }
    return false;
  }

  private static void withProperty(String property, Path directory, Runnable action) {
    String before = System.setProperty(property, directory.toString());
    try {
      action.run();
    } finally {
      if (before == null) {
        System.clearProperty(property);
      } else {
        System.setProperty(property, before);
      }
    }
  }

  /** A bundled native library and the outcome of the last attempt to load it. */
  static final class Library {
    private final String name;
    private volatile boolean loaded;
    private @Nullable String failure;
    private long failedAtNanos;

    Library(String name) {
      this.name = name;
    }

    /**
     * Loads the native library. A failure is logged. For the next 30 seconds, further calls throw
     * without trying again.
     *
     * @param installed whether the operator has configured a copy that needs no extraction
     * @param loader extracts the library into a directory and loads it
     */
    synchronized void load(List<Path> candidates, boolean installed, Consumer<Path> loader) {
      if (loaded) {
        return;
      }
      if (failure != null && System.nanoTime() - failedAtNanos < RETRY_NANOS) {
        throw new NativeLibraryException(failure);
      }
      List<String> problems = new ArrayList<>();
      loaded =
          installed
              ? tryLoad(candidates.get(0), loader, problems)
              : tryAll(candidates, loader, problems);
      if (!loaded) {
        failure = "the server cannot load the native " + name + " library; see its log";
        failedAtNanos = System.nanoTime();
        log.error(
            "Cannot load the native {} library, so requests that need it fail. Set -Djava.io.tmpdir"
                + " to a writable directory that is not mounted noexec tried={}",
            name,
            problems);
        throw new NativeLibraryException(failure);
      }
    }

    private boolean tryAll(List<Path> candidates, Consumer<Path> loader, List<String> problems) {
      for (Path parent : candidates) {
        Path directory = parent.toAbsolutePath().resolve(privateName());
        try {
          createUsable(directory);
          if (tryLoad(directory, loader, problems)) {
            if (!problems.isEmpty()) {
              log.info(
                  "Loaded the native {} library from a fallback directory directory={} tried={}",
                  name,
                  parent,
                  problems);
            }
            return true;
          }
        } catch (IOException e) {
          StorageException failed = StorageException.failed("extract to", parent, e);
          if (failed.isOutOfDescriptors()) {
            throw failed;
          }
          problems.add(failed.getMessage());
        } finally {
          delete(directory);
        }
      }
      return false;
    }

    private static boolean tryLoad(Path directory, Consumer<Path> loader, List<String> problems) {
      try {
        loader.accept(directory);
        return true;
      } catch (LinkageError | SnappyError e) {
        problems.add(String.valueOf(e.getCause() == null ? e : e.getCause()));
        return false;
      }
    }
  }

  /**
   * Returns a name for the temporary directory into which a native library is extracted. The name
   * has the format of a partition directory that is marked for deletion. So if a crash leaves the
   * directory in one of {@code log.dirs}, both Castellan and Apache Kafka start normally and delete
   * it.
   */
  private static String privateName() {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    String unique = new UUID(random.nextLong(), random.nextLong()).toString().replace("-", "");
    return "castellan_native-0." + unique + "-delete";
  }

  private static void createUsable(Path directory) throws IOException {
    var ownerOnly =
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
    Files.createDirectory(directory, ownerOnly);
    // Detect a noexec mount with a probe file: access(2) reports every file on such a mount as not
    // executable.
    if (!Files.isExecutable(Files.createFile(directory.resolve("probe"), ownerOnly))) {
      throw new IOException("mounted noexec");
    }
    if (directory.toFile().getUsableSpace() < LIBRARY_BYTES) {
      throw new IOException("less than " + LIBRARY_BYTES + " bytes free");
    }
  }

  private static void delete(Path directory) {
    if (!Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    try {
      String[] files = directory.toFile().list();
      for (String file : files == null ? new String[0] : files) {
        Files.deleteIfExists(directory.resolve(file));
      }
      Files.delete(directory);
    } catch (IOException e) {
      log.warn(
          "Failed to delete the temporary copy of a native library; it is safe to delete manually"
              + " directory={} reason={}",
          directory,
          e.toString());
    }
  }
}
