package io.castellan.server.amqpnode;

import io.castellan.server.storage.CheckpointFile;
import io.castellan.server.storage.DirectoryLock;
import io.castellan.server.storage.DurableFileOps;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The locked data directory of {@code rabbitmq-server}. All data is in one subdirectory, which is
 * created and discarded by renaming, so a crash leaves either all of a node's data or none.
 */
final class NodeDirectory implements AutoCloseable {
  /**
   * Whose data this is.
   *
   * @param id the broker id, which the cluster never gives out again
   */
  record Identity(String node, String cluster, int id) {}

  private static final String IDENTITY_FILE = "node.properties";
  private static final Pattern IDENTITY =
      Pattern.compile("version=1\nnode=(\\S+)\ncluster=(\\S+)\nid=(\\d{1,9})\n");

  private final Path data;
  private final Path scratch;
  private final Path resetMarker;
  private final DirectoryLock lock;

  NodeDirectory(Path root) {
    data = root.toAbsolutePath().resolve("castellan");
    scratch = data.resolveSibling("castellan.tmp");
    resetMarker = data.resolveSibling("castellan.reset");
    DurableFileOps.createDirectory(root);
    lock = DirectoryLock.acquire(root, "castellan.lock");
  }

  /** Returns the identity, or null if the node is new or has been reset. */
  @Nullable Identity identity() throws IOException {
    deleteScratch();
    if (!Files.exists(data)) {
      return null;
    }
    Path file = data.resolve(IDENTITY_FILE);
    String text = new CheckpointFile(file).read();
    Matcher fields = IDENTITY.matcher(text == null ? "" : text);
    if (!fields.matches()) {
      throw StorageException.corrupt(
          file, "it is missing or does not name the node. " + RabbitWording.RESTORE_OR_REJOIN);
    }
    return new Identity(fields.group(1), fields.group(2), Integer.parseInt(fields.group(3)));
  }

  Path data() {
    return data;
  }

  /** Returns the file which records that an operator has given up a node with {@code --offline}. */
  Path forgottenMarker(int id) {
    return data.resolve("forgotten." + id);
  }

  Path metadata() {
    return data.resolve("metadata");
  }

  Path logs() {
    return data.resolve("logs");
  }

  /**
   * Replaces the data with that of a new member.
   *
   * @param writeMetadata fills the directory that becomes {@link #metadata}
   */
  void create(Identity identity, Consumer<Path> writeMetadata) throws IOException {
    discard();
    Path metadata = scratch.resolve(metadata().getFileName());
    DurableFileOps.createDirectory(metadata);
    writeMetadata.accept(metadata);
    new CheckpointFile(scratch.resolve(IDENTITY_FILE))
        .write(
            "version=1\nnode=%s\ncluster=%s\nid=%s\n"
                .formatted(identity.node(), identity.cluster(), identity.id()));
    DurableFileOps.rename(scratch, data);
    Files.deleteIfExists(resetMarker);
  }

  /** Discards the data, and records that the operator meant it. */
  void reset() throws IOException {
    new CheckpointFile(resetMarker).write("");
    discard();
  }

  boolean isReset() {
    return Files.exists(resetMarker);
  }

  /** Returns the nodes with data in the same base whose names differ from this only in the host. */
  List<String> namesakes(String node) {
    String prefix = node.substring(0, node.indexOf('@') + 1);
    Path base = data.resolveSibling("..").normalize();
    return Stream.ofNullable(base.toFile().list())
        .flatMap(Stream::of)
        .filter(name -> name.startsWith(prefix) && !name.equals(node))
        .filter(name -> Files.exists(base.resolve(name).resolve(data.getFileName())))
        .sorted()
        .toList();
  }

  void discard() throws IOException {
    deleteScratch();
    if (Files.exists(data)) {
      DurableFileOps.rename(data, scratch);
      deleteScratch();
    }
  }

  private void deleteScratch() throws IOException {
    if (Files.exists(scratch)) {
      try (Stream<Path> files = Files.walk(scratch)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }

  @Override
  public void close() {
    lock.close();
  }
}
