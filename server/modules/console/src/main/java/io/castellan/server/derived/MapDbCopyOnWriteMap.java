package io.castellan.server.derived;

import java.io.IOError;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.mapdb.DB;
import org.mapdb.DBMaker;
import org.mapdb.Serializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link CopyOnWriteMap} in a MapDB file. New contents are written to a temporary file that is
 * then renamed, so a crash or a full disk leaves the old contents, and the file never fragments.
 * The file is open only while it is used, and MapDB is not loaded while there is no file.
 *
 * <p>MapDB trusts the lengths that it reads, so a corrupt file could make it exhaust the heap. A
 * CRC32C is therefore appended to the file, and verified whenever the file has changed.
 */
public final class MapDbCopyOnWriteMap implements CopyOnWriteMap {
  private static final Logger log = LoggerFactory.getLogger(MapDbCopyOnWriteMap.class);

  private final Path file;
  private final Path temporaryFile;

  /** The file's size and modification time when its checksum was last verified. */
  private String verifiedVersion = "";

  /**
   * Creates a map backed by the given file, without opening the file yet. No other process may
   * write to that file.
   */
  public MapDbCopyOnWriteMap(Path file) {
    this.file = file;
    this.temporaryFile = file.resolveSibling(file.getFileName() + ".tmp");
  }

  @Override
  public void read(Consumer<Map<String, byte[]>> reader) throws IOException {
    if (existsIntact()) {
      MapDbFile.read(file, reader);
    } else {
      reader.accept(Map.of());
    }
  }

  @Override
  public void replace(BiConsumer<Map<String, byte[]>, Map<String, byte[]>> writer)
      throws IOException {
    try {
      Files.deleteIfExists(temporaryFile);
      MapDbFile.write(
          temporaryFile,
          next -> {
            try {
              read(current -> writer.accept(current, next));
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
      try (RandomAccessFile written = new RandomAccessFile(temporaryFile.toFile(), "rw")) {
        written.writeInt(checksum(written, written.length()));
        written.getFD().sync();
      }
      Files.move(temporaryFile, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporaryFile);
    }
  }

  /** Returns whether the file exists and is intact. A corrupt file is deleted. */
  private synchronized boolean existsIntact() throws IOException {
    if (!Files.exists(file)) {
      return false;
    }
    String version = Files.size(file) + " " + Files.getLastModifiedTime(file);
    if (!version.equals(verifiedVersion) && !hasValidChecksum()) {
      log.warn(
          "Deleting a corrupt file of the console's metric history; no Kafka or ZooKeeper data is lost file={}",
          file);
      Files.deleteIfExists(file);
      return false;
    }
    verifiedVersion = version;
    return true;
  }

  private boolean hasValidChecksum() throws IOException {
    try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
      long length = in.length() - Integer.BYTES;
      return length > 0 && checksum(in, length) == in.readInt();
    }
  }

  /** Reads the next {@code length} bytes of the file and returns their checksum. */
  private static int checksum(RandomAccessFile in, long length) throws IOException {
    CRC32C checksum = new CRC32C();
    byte[] buffer = new byte[64 * 1024];
    for (long remaining = length; remaining > 0; remaining -= buffer.length) {
      int count = (int) Math.min(buffer.length, remaining);
      in.readFully(buffer, 0, count);
      checksum.update(buffer, 0, count);
    }
    return (int) checksum.getValue();
  }

  /**
   * Holds all calls to MapDB. It is a separate class, so that the MapDB library is loaded only when
   * a file is opened.
   */
  private static final class MapDbFile {
    private static final String MAP_NAME = "entries";

    static void read(Path file, Consumer<Map<String, byte[]>> reader) throws IOException {
      use(file, DBMaker.fileDB(file.toFile()).readOnly(), reader);
    }

    static void write(Path file, Consumer<Map<String, byte[]>> writer) throws IOException {
      use(file, DBMaker.fileDB(file.toFile()), writer);
    }

    /**
     * Opens the MapDB file and runs the action on its map. MapDB's unchecked exceptions and {@link
     * IOError}s are converted to {@link IOException}.
     */
    private static void use(Path file, DBMaker.Maker maker, Consumer<Map<String, byte[]>> action)
        throws IOException {
      try (DB db = maker.fileChannelEnable().fileLockDisable().make()) {
        action.accept(
            db.hashMap(MAP_NAME, Serializer.STRING, Serializer.BYTE_ARRAY).createOrOpen());
      } catch (RuntimeException | IOError e) {
        throw new IOException(file + ": " + Objects.requireNonNullElse(e.getCause(), e), e);
      }
    }
  }
}
