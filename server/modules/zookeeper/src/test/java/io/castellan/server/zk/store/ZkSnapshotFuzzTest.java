package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.fuzz.FuzzTarget;
import io.castellan.server.zk.tree.ZkSnapshotContents;
import io.castellan.server.zk.tree.ZnodeTree;
import io.castellan.zk.protocol.jute.JuteException;
import io.castellan.zk.protocol.txn.LoggedTxn;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.Adler32;

/**
 * Fuzzes ZooKeeper snapshots. A corrupt snapshot must fail with a {@link JuteException}, since only
 * that exception makes recovery fall back to an older snapshot. A tree that loads successfully must
 * be unchanged after it is written to a new snapshot and read back.
 *
 * <p>The fuzz input is one byte that selects the compression, followed by the file's contents.
 */
class ZkSnapshotFuzzTest implements FuzzTarget {
  private static final ZkSnapshotCompression[] COMPRESSIONS = ZkSnapshotCompression.values();
  private static final byte[] END_MARK = {0, 0, 0, 1, '/'};

  @Override
  public List<byte[]> seeds(Path directory) throws IOException {
    ZnodeTree tree = new ZnodeTree(SampleZkTxns.RULES);
    List<LoggedTxn> history = SampleZkTxns.history();
    history.subList(0, history.size() - 1).forEach(tree::apply);
    List<byte[]> seeds = new ArrayList<>();
    for (int i = 0; i < COMPRESSIONS.length; i++) {
      for (boolean tail : new boolean[] {true, false}) {
        byte[] file =
            Files.readAllBytes(
                write(tree, directory, new ZkSnapshotConfig(tail, tail, COMPRESSIONS[i])));
        seeds.add(ByteBuffer.allocate(1 + file.length).put((byte) i).put(file).array());
      }
    }
    return seeds;
  }

  @Override
  public int mutations() {
    return 500;
  }

  @Override
  public boolean fuzz(byte[] input, Path directory) throws IOException {
    if (input.length == 0) {
      return false;
    }
    String suffix = COMPRESSIONS[Byte.toUnsignedInt(input[0]) % COMPRESSIONS.length].suffix();
    byte[] content = Arrays.copyOfRange(input, 1, input.length);
    if (suffix.isEmpty()) {
      repairChecksums(content);
    }
    ZnodeTree tree;
    try {
      tree = read(Files.write(directory.resolve("input" + suffix), content));
    } catch (JuteException rejected) {
      return false;
    }
    ZnodeTree again = read(write(tree, directory, ZkSnapshotConfig.DEFAULT));
    assertEquals(tree.sessions(), again.sessions());
    List<String> nodes = nodes(tree);
    // As in Apache ZooKeeper, Jute serialization does not preserve characters outside the Unicode
    // Basic Multilingual Plane.
    if (nodes.toString().codePoints().allMatch(Character::isBmpCodePoint)) {
      assertEquals(nodes, nodes(again));
    }
    tree.deleteOrphanedEphemerals();
    return true;
  }

  /**
   * Recomputes the checksums in a snapshot that the fuzzer has mutated. The snapshot may lack its
   * optional trailers, so every possible checksum position is tried.
   */
  private static void repairChecksums(byte[] content) {
    int digest = ZkSnapshotFormat.DIGEST_TAIL_BYTES;
    int zxid = ZkSnapshotFormat.ZXID_TAIL_BYTES;
    for (int tailBytes : new int[] {digest + zxid, digest, zxid, 0}) {
      int end = content.length - tailBytes;
      int seal = end - ZkSnapshotFormat.SEAL_BYTES;
      if (seal >= 0
          && Arrays.equals(content, seal + Long.BYTES, end, END_MARK, 0, END_MARK.length)) {
        Adler32 adler = new Adler32();
        adler.update(content, 0, seal);
        ByteBuffer.wrap(content).putLong(seal, adler.getValue());
      }
    }
  }

  private static ZnodeTree read(Path file) {
    ZnodeTree tree = new ZnodeTree(SampleZkTxns.RULES);
    ZkSnapshotReader.read(
        new ZkDataDirLayout.ZxidFile(file, 1),
        new DataTreeLoader(tree),
        TxnLogFixtures.MAX_LENGTH_BYTES,
        () -> 0);
    return tree;
  }

  private static Path write(ZnodeTree tree, Path directory, ZkSnapshotConfig config) {
    return ZkSnapshotFileWriter.write(
        new ZkDataDirLayout(directory, directory),
        new DataTreeSnapshotAdapter(new ZkSnapshotContents(1, tree.sessions(), tree.image())),
        config);
  }

  private static List<String> nodes(ZnodeTree tree) {
    List<String> nodes = new ArrayList<>();
    tree.image()
        .forEach((path, node) ->
            nodes.add(path + Arrays.toString(node.data()) + node.acl() + node.statPersisted()));
    nodes.sort(null);
    return nodes;
  }
}
