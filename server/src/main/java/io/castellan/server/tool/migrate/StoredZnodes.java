package io.castellan.server.tool.migrate;

import io.castellan.server.kafka.zk.data.BrokerZnode;
import io.castellan.server.zk.store.ZkDataDirLayout;
import io.castellan.server.zk.store.ZkDataDirectories;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.Znode;
import io.castellan.zk.protocol.message.GetData;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The znodes in the data directory of a stopped ZooKeeper server. */
record StoredZnodes(ImmutableDataTree tree, String chroot) implements Znodes {
  static StoredZnodes load(
      Path dataDir, Path dataLogDir, boolean trustEmptySnapshot, String chroot) {
    if (!Files.isDirectory(ZkDataDirLayout.of(dataDir, dataLogDir).snapshotDirectory())) {
      throw new MigrationException("%s has no ZooKeeper data", dataDir);
    }
    return new StoredZnodes(
        ZkDataDirectories.read(dataDir, dataLogDir, trustEmptySnapshot), chroot);
  }

  @Override
  public Map<String, GetData.Response> readAll(Collection<String> paths) {
    Map<String, GetData.Response> found = new HashMap<>();
    for (String path : paths) {
      Znode znode = tree.find(chroot + path);
      if (znode != null) {
        found.put(path, new GetData.Response(znode.data(), znode.stat()));
      }
    }
    return found;
  }

  /** Ignores the ends of sessions, in which the members of a stopped ensemble usually differ. */
  @Override
  public long lastZxid() {
    long[] last = {0};
    tree.forEach((path, znode) -> {
      if (!znode.isEphemeral() && !path.equals("/") && !path.endsWith(BrokerZnode.PARENT)) {
        last[0] = Math.max(last[0], Math.max(znode.mzxid(), znode.pzxid()));
      }
    });
    return last[0];
  }

  @Override
  public List<String> children(String path) {
    Znode znode = tree.find(chroot + path);
    return znode == null ? List.of() : znode.children().names().stream().sorted().toList();
  }
}
