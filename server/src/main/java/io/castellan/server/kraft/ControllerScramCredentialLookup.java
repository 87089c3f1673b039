package io.castellan.server.kraft;

import io.castellan.server.config.kraft.KraftDataDirectoryContents;
import io.castellan.server.kafka.zk.data.ClusterIdZnode;
import io.castellan.server.kafka.zk.data.ConfigEntityNameSanitizer;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.server.zk.tree.ImmutableDataTree;
import io.castellan.server.zk.tree.Znode;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The SCRAM credentials that a controller listener accepts. They come from the controller's local
 * copy of the metadata, because voters must authenticate before there is a quorum. Until that copy
 * contains a cluster id, the credentials from {@code kafka-storage.sh format --add-scram} are used.
 * Thread-safe.
 */
final class ControllerScramCredentialLookup {
  private final Map<String, Map<String, String>> initial;
  private volatile @Nullable Supplier<ImmutableDataTree> tree;

  ControllerScramCredentialLookup(KraftDataDirectoryContents directories) {
    this.initial = KraftStorageFileWriter.readScramCredentials(directories);
  }

  void setTreeSource(Supplier<ImmutableDataTree> source) {
    tree = source;
  }

  /** Returns a user's config, which maps each SCRAM mechanism to the user's credential for it. */
  Map<String, String> configOf(String user) {
    Supplier<ImmutableDataTree> source = tree;
    if (source == null || user.isEmpty()) {
      return Map.of();
    }
    ImmutableDataTree current = source.get();
    if (current.find(ClusterIdZnode.PATH) == null) {
      return initial.getOrDefault(user, Map.of());
    }
    String path =
        EntityConfigZnode.USERS + "/" + ConfigEntityNameSanitizer.sanitizeQuotaEntity(user);
    Znode znode = current.find(path);
    return znode == null ? Map.of() : EntityConfigZnode.decode(path, znode.data());
  }
}
