package io.castellan.server.objectstore;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Keeps each object in the file that its key names below a root, as the file-system backend of
 * Aiven's plug-in does. Several brokers may share the root.
 *
 * <p>The root is never created: if it is missing, so is probably its file system, and uploads would
 * fill the local disk where no other broker finds them.
 */
public final class DirectoryStore implements ObjectStore {
  private static final Pattern UNFINISHED = Pattern.compile("\\.[0-9a-f-]{36}\\.upload$");
  private static final int CREATE_ATTEMPTS = 20;

  private final Path root;
  private final boolean isPrivate;

  /** The device and inode that the root had when it was last available. */
  private volatile @Nullable Object rootIdentity;

  private volatile boolean closed;

  /** Copies at most {@code count} bytes from an offset of a range, and returns how many. */
  private interface Transfer {
    long copy(FileChannel file, long offset, int count) throws IOException;
  }

  private interface Operation<T> {
    T run() throws IOException;
  }

  public DirectoryStore(Path root) {
    this(root, false);
  }

  private DirectoryStore(Path root, boolean isPrivate) {
    this.root = root.toAbsolutePath();
    this.isPrivate = isPrivate;
  }

  /** Returns a store whose new files and directories only their owner may use. */
  public static DirectoryStore ownerOnly(Path root) {
    return new DirectoryStore(
        root, root.getFileSystem().supportedFileAttributeViews().contains("posix"));
  }

  private FileAttribute<?>[] mode(String ifPrivate) {
    return isPrivate
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(ifPrivate))
        }
        : new FileAttribute<?>[0];
  }

  @Override
  public void put(
      String key, FileChannel source, long position, long length, UploadThrottle throttle)
      throws IOException {
    write(
        key,
        length,
        throttle,
        (file, offset, count) -> source.transferTo(position + offset, count, file));
  }

  @Override
  public void put(String key, byte[] content, UploadThrottle throttle) throws IOException {
    write(
        key,
        content.length,
        throttle,
        (file, offset, count) -> file.write(ByteBuffer.wrap(content, (int) offset, count)));
  }

  private void write(String key, long length, UploadThrottle throttle, Transfer transfer)
      throws IOException {
    call(
        "write",
        key,
        () -> {
          Path target = resolve(key);
          Path temporary = resolve(key + "." + UUID.randomUUID() + ".upload");
          try {
            try (FileChannel file = create(temporary)) {
              if (!copy(file, length, throttle, transfer)) {
                throw new IOException("the local file is shorter than " + length + " bytes");
              }
              DurableFileOps.fsync(file, true);
            }
            DurableFileOps.rename(temporary, target);
            // Another broker may have created a directory without having fsynced its parent yet.
            for (Path path = parent(target); !path.equals(root); path = parent(path)) {
              DurableFileOps.fsyncParent(path);
            }
            checkRoot();
            // Opening it makes a network file system ask its server.
            try (FileChannel stored = FileChannel.open(target, READ)) {
              if (stored.size() != length) {
                throw new IOException(
                    "the file has " + stored.size() + " bytes instead of " + length);
              }
            }
            return target;
          } catch (IOException | RuntimeException e) {
            try {
              remove(temporary);
            } catch (IOException left) {
              e.addSuppressed(left);
            }
            throw e;
          }
        });
  }

  /**
   * Creates a file and its directories, which a concurrent deletion removes while they are empty.
   */
  private FileChannel create(Path file) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        createDirectory(parent(file));
        return FileChannel.open(file, Set.of(CREATE_NEW, WRITE), mode("rw-------"));
      } catch (NoSuchFileException e) {
        if (attempt == CREATE_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private void createDirectory(Path directory) throws IOException {
    if (!directory.equals(root) && !Files.isDirectory(directory)) {
      createDirectory(parent(directory));
      try {
        Files.createDirectory(directory, mode("rwx------"));
      } catch (FileAlreadyExistsException raced) {
        // If it is not a directory, creating its child says so.
      }
    }
  }

  @Override
  public byte[] get(String key, int maxBytes) throws IOException {
    return call(
        "read",
        key,
        () -> {
          try (FileChannel file = open(key)) {
            long size = file.size();
            if (size > maxBytes) {
              throw new IOException("the object is larger than " + maxBytes + " bytes");
            }
            byte[] content = new byte[(int) size];
            copyRange(file, 0, size, into(ByteBuffer.wrap(content), 0));
            return content;
          }
        });
  }

  @Override
  public void read(String key, long position, ByteBuffer into) throws IOException {
    read(key, position, into.remaining(), into(into, position));
    into.position(into.limit());
  }

  @Override
  public void read(String key, long position, long length, WritableByteChannel into)
      throws IOException {
    read(
        key,
        position,
        length,
        (file, offset, count) -> file.transferTo(position + offset, count, into));
  }

  private void read(String key, long position, long length, Transfer transfer) throws IOException {
    call(
        "read",
        key,
        () -> {
          try (FileChannel file = open(key)) {
            copyRange(file, position, length, transfer);
            return length;
          }
        });
  }

  private static Transfer into(ByteBuffer buffer, long position) {
    return (file, offset, count) ->
        file.read(buffer.slice(buffer.position() + (int) offset, count), position + offset);
  }

  private FileChannel open(String key) throws IOException {
    try {
      return FileChannel.open(resolve(key), READ);
    } catch (NoSuchFileException e) {
      checkRoot();
      throw new MissingObjectException(this, key);
    }
  }

  private void copyRange(FileChannel file, long position, long length, Transfer transfer)
      throws IOException {
    if (!copy(file, length, UploadThrottle.NONE, transfer)) {
      throw new EOFException("the object ends before position " + (position + length));
    }
  }

  /** Copies a block at a time, and returns false if the source ends early. */
  private boolean copy(FileChannel file, long length, UploadThrottle throttle, Transfer transfer)
      throws IOException {
    for (long offset = 0; offset < length; ) {
      long end = Math.min(length, offset + UploadThrottle.BLOCK_BYTES);
      try {
        throttle.acquire((int) (end - offset));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      checkOpen();
      while (offset < end) {
        long copied = transfer.copy(file, offset, (int) (end - offset));
        if (copied <= 0) {
          return false;
        }
        offset += copied;
      }
    }
    return true;
  }

  @Override
  public void delete(Collection<String> keys) throws IOException {
    for (String key : keys) {
      call(
          "delete",
          key,
          () -> {
            Path changed = remove(resolve(key));
            checkRoot();
            // A deletion that a crash undoes would leave an object that no metadata refers to.
            try (FileChannel directory = FileChannel.open(changed, READ)) {
              DurableFileOps.fsync(directory, true);
            } catch (NoSuchFileException raced) {
              // Whoever removed the directory fsyncs its parent.
            }
            return changed;
          });
    }
  }

  /** Deletes a file and the directories that this leaves empty, and returns the next one up. */
  private Path remove(Path file) throws IOException {
    Files.deleteIfExists(file);
    Path directory = parent(file);
    try {
      // A link to a directory would be deleted even if the directory has files.
      while (!directory.equals(root) && !Files.isSymbolicLink(directory)) {
        Files.deleteIfExists(directory);
        directory = parent(directory);
      }
    } catch (DirectoryNotEmptyException | AccessDeniedException kept) {
      // It has other objects, or the operator made it.
    }
    return directory;
  }

  @Override
  public List<String> list(String prefix) throws IOException {
    return call(
        "list",
        prefix + "*",
        () -> find(prefix).stream().filter(UNFINISHED.asPredicate().negate()).sorted().toList());
  }

  @Override
  public List<String> listUploads(String prefix) throws IOException {
    return call(
        "list the uploads of",
        prefix + "*",
        () ->
            find(prefix).stream()
                .filter(UNFINISHED.asPredicate())
                .map(file -> UNFINISHED.matcher(file).replaceFirst(""))
                .distinct()
                .sorted()
                .toList());
  }

  @Override
  public int abortUploads(String prefix) throws IOException {
    return call(
        "abort the uploads of",
        prefix + "*",
        () -> {
          List<String> uploads = find(prefix).stream().filter(UNFINISHED.asPredicate()).toList();
          for (String upload : uploads) {
            remove(resolve(upload));
          }
          return uploads.size();
        });
  }

  /** Returns the files whose paths below the root start with a prefix. */
  private List<String> find(String prefix) throws IOException {
    checkOpen();
    int slash = prefix.lastIndexOf('/');
    String directory = prefix.substring(0, slash + 1);
    List<String> found = new ArrayList<>();
    try (DirectoryStream<Path> entries =
        Files.newDirectoryStream(slash < 0 ? root : resolve(prefix.substring(0, slash)))) {
      for (Path entry : entries) {
        String key = directory + entry.getFileName();
        // Only root may read the lost+found of a mount point.
        if (key.startsWith(prefix) && !key.equals("lost+found")) {
          if (Files.isDirectory(entry)) {
            found.addAll(find(key + "/"));
          } else if (Files.exists(entry)) {
            found.add(key);
          }
        }
      }
    } catch (NoSuchFileException | NotDirectoryException nothing) {
      checkRoot();
    } catch (DirectoryIteratorException e) {
      throw new IOException(e.getMessage(), e);
    }
    return found;
  }

  private Path resolve(String key) throws IOException {
    for (String name : key.split("/", -1)) {
      if (name.isEmpty() || name.equals(".") || name.equals("..")) {
        throw new IOException("the key is not a path below the root. Check rsm.config.key.prefix");
      }
    }
    return root.resolve(key);
  }

  private static Path parent(Path path) {
    return Objects.requireNonNull(path.getParent());
  }

  private <T> T call(String verb, String key, Operation<T> operation) throws IOException {
    try {
      checkOpen();
      checkRoot();
      return operation.run();
    } catch (MissingObjectException e) {
      throw e;
    } catch (UncheckedIOException cancelled) {
      throw Objects.requireNonNull(cancelled.getCause());
    } catch (IOException | StorageException | InvalidPathException e) {
      String message = "Cannot " + verb + " " + key + " in " + this + ": " + describe(e);
      throw e instanceof EOFException ? new EOFException(message) : new IOException(message, e);
    }
  }

  private static String describe(Exception e) {
    if (e instanceof AccessDeniedException) {
      return "permission denied";
    }
    if (e instanceof NoSuchFileException) {
      return "a temporary file or its directory was removed meanwhile";
    }
    return Objects.requireNonNullElse(e.getMessage(), e.getClass().getSimpleName());
  }

  private void checkOpen() throws IOException {
    if (closed) {
      throw new IOException("the store is closed");
    }
  }

  /**
   * Unmounting leaves an empty directory with another identity; mounting again may change it too.
   */
  private void checkRoot() throws IOException {
    BasicFileAttributes attributes;
    try {
      attributes = Files.readAttributes(root, BasicFileAttributes.class);
    } catch (NoSuchFileException e) {
      throw new IOException("the directory does not exist. Create or mount it", e);
    }
    if (!attributes.isDirectory()) {
      throw new IOException("it is not a directory");
    }
    Object known = rootIdentity;
    if (known != null && !known.equals(attributes.fileKey())) {
      try (DirectoryStream<Path> entries = Files.newDirectoryStream(root)) {
        if (!entries.iterator().hasNext()) {
          throw new IOException(
              "an empty directory has taken its place. Mount its file system again, or restart the"
                  + " broker to use the new directory");
        }
      }
    }
    rootIdentity = attributes.fileKey();
  }

  @Override
  public void close() {
    closed = true;
  }

  @Override
  public String toString() {
    return root.toString();
  }
}
