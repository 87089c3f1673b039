package io.castellan.server.tool.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.config.kraft.KraftProperties;
import io.castellan.server.kafka.kraft.image.MetadataReplay;
import io.castellan.server.kafka.metadata.ClusterFeatures;
import io.castellan.server.kafka.raft.MetadataLogReader;
import io.castellan.server.kafka.raft.RaftReader;
import io.castellan.server.kafka.raft.core.OffsetAndEpoch;
import io.castellan.server.kafka.raft.core.RaftBatch;
import io.castellan.server.kafka.zk.data.ClusterIdZnode;
import io.castellan.server.kafka.zk.data.ControllerEpochZnode;
import io.castellan.server.lifecycle.Closer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;

/**
 * Copies a node's KRaft metadata into ZooKeeper, whose own is out of date once the cluster has run
 * in KRaft mode: its ISRs, leader epochs and producer ids would lose or duplicate records.
 *
 * <p>Every broker has a copy of the metadata log, and they end at different offsets. A znode
 * records which copy was written, so that the newest wins in whatever order the brokers are
 * reverted.
 */
final class WriteBack implements RaftReader {
  private static final String MARKER = ClusterIdZnode.PARENT + "/reverted_from_kraft";
  private static final String LOCK = MARKER + "_lock";

  private final StoppedNode node;
  private final String exportZxid;
  private final MetadataReplay replay;
  private OffsetAndEpoch end = OffsetAndEpoch.ZERO;

  private WriteBack(StoppedNode node, String exportZxid) {
    this.node = node;
    this.exportZxid = exportZxid;
    this.replay = new MetadataReplay(requireNonNull(node.clusterId()));
  }

  /** Checks that the metadata can be written back, and returns the step that does it, if any. */
  static List<MigrationStep> plan(StoppedNode node, String exportZxid, Consumer<String> notes)
      throws IOException {
    if (!node.config().directories().containsAll(node.config().currentDirectories())) {
      throw new MigrationException(
          "%s has gained a directory since the conversion. Move its replicas, and remove it from log.dirs",
          node.config());
    }
    KraftProperties kraft = node.config().kraft();
    if (kraft != null) {
      checkSingleController(node, kraft);
      if (!kraft.isController()) {
        return List.of();
      }
    }
    WriteBack writeBack = new WriteBack(node, exportZxid);
    try {
      MetadataLogReader.read(node.metadataDir(), /* isController= */ true, writeBack);
    } catch (IllegalStateException e) {
      throw new MigrationException("%s: %s", node.metadataLog(), e.getMessage());
    }
    if (writeBack.replay.image().level(ClusterFeatures.TRANSACTION_VERSION) > 0) {
      notes.accept(
          "transaction.version stays on. Apache Kafka cannot join in ZooKeeper mode until you downgrade it");
    }
    writeBack.run(false);
    return List.of(
        new MigrationStep(
            "Copy the metadata in "
                + node.metadataLog()
                + " to ZooKeeper, unless a later copy is there",
            () -> writeBack.run(true)));
  }

  private static void checkSingleController(StoppedNode node, KraftProperties kraft) {
    KraftMetaProperties original = node.directories().get(0).original();
    if (!original.version().equals(KraftMetaProperties.VERSION)) {
      throw new MigrationException(
          "%s has process.roles, but the node came from ZooKeeper mode. Restore its previous config first",
          node.config());
    }
    if (kraft.voters().size() > 1
        || kraft.bootstrapServers().size() > 1
        || original.voters().size() > 1) {
      throw new MigrationException(
          "The cluster has run in KRaft mode, and a castellan-1 cluster with several controllers can go back only before that. Apache Kafka can run it as it is");
    }
  }

  @Override
  public void onSnapshot(OffsetAndEpoch snapshotEnd, Iterator<byte[]> values) {
    replay.loadSnapshot(snapshotEnd.offset(), values);
    end = snapshotEnd;
  }

  @Override
  public void onCommit(RaftBatch batch) {
    replay.apply(batch.baseOffset(), batch.lastOffset(), batch.values());
    end = new OffsetAndEpoch(batch.endOffset(), batch.epoch());
  }

  private void run(boolean writes) throws IOException {
    try (Closer sessions = new Closer()) {
      boolean embedded = node.config().kraft() != null;
      ClusterZnodes cluster =
          embedded
              ? openEnsemble(writes, sessions)
              : ClusterZnodes.open(
                  node.config().settings(), connect -> LiveZnodes.connect(connect, sessions));
      if (!cluster.clusterId().equals(node.clusterId())) {
        throw new MigrationException(
            "ZooKeeper holds cluster %s, and not %s. Check zookeeper.connect",
            cluster.clusterId(), node.clusterId());
      }
      if (writes && !embedded) {
        ((LiveZnodes) cluster.znodes()).lock(LOCK);
      }
      ZnodeChanges changes = changes(cluster, embedded);
      if (writes) {
        changes.apply();
      }
    }
  }

  private ClusterZnodes openEnsemble(boolean writes, Closer sessions) throws IOException {
    Path data = node.keptEnsembleDir();
    Znodes znodes =
        writes ? LiveZnodes.serve(data, sessions) : StoredZnodes.load(data, data, false, "");
    return new ClusterZnodes(znodes, znodes);
  }

  private ZnodeChanges changes(ClusterZnodes cluster, boolean embedded) {
    int controllerEpoch = ControllerEpochZnode.decode(cluster.data(ControllerEpochZnode.PATH));
    ZnodeChanges changes = new ZnodeChanges(cluster, replay.image(), node);
    byte[] stored = cluster.data(MARKER);
    String[] marker = stored == null ? new String[] {""} : new String(stored, UTF_8).split(" ", -1);
    if (marker[0].equals(exportZxid)) {
      if (Integer.parseInt(marker[1]) != controllerEpoch) {
        // The other brokers have run in ZooKeeper mode again.
        return changes;
      }
      if (end.compareTo(new OffsetAndEpoch(Long.parseLong(marker[2]), Integer.parseInt(marker[3])))
          <= 0) {
        changes.addOwnPasswords();
        return changes;
      }
    }
    if (!embedded) {
      cluster.checkNoBrokers();
    }
    changes.addAll(controllerEpoch);
    changes.finishWith(
        MARKER,
        "%s %d %d %d"
            .formatted(exportZxid, controllerEpoch, end.offset(), end.epoch())
            .getBytes(UTF_8));
    return changes;
  }
}
