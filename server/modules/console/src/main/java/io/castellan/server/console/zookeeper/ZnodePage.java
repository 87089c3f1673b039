package io.castellan.server.console.zookeeper;

import io.castellan.server.failure.OperationException;
import io.castellan.server.failure.OperationException.Kind;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.ops.client.ZnodePaths;
import io.castellan.server.ops.client.ZooKeeperClient;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The console page that shows a znode. The navigation links are shown even if the znode is missing
 * or the user may not read it.
 *
 * @param principal the user's ZooKeeper identity, or null
 * @param znode null if the znode could not be read
 * @param denied whether the read failed for lack of permission
 */
public record ZnodePage(
    String path,
    @Nullable String principal,
    boolean belongsToKafka,
    @Nullable ZnodeDetails znode,
    @Nullable String problem,
    boolean denied) {

  static ZnodePage fetch(
      ZooKeeperClient zooKeeper,
      KafkaMetadataZnodeMatcher kafka,
      ZnodeDetails.Selection selection) {
    String path = selection.znode();
    try {
      ZnodeDetails znode = ZnodeDetails.fetch(zooKeeper, selection);
      return new ZnodePage(path, zooKeeper.principal(), kafka.contains(path), znode, null, false);
    } catch (OperationException e) {
      if (e.kind() != Kind.FORBIDDEN && e.kind() != Kind.NOT_FOUND) {
        throw e;
      }
      return new ZnodePage(
          path, zooKeeper.principal(), false, null, e.getMessage(), e.kind() == Kind.FORBIDDEN);
    }
  }

  /** Returns the URL of a znode's page. */
  public static String url(String path) {
    return UrlBuilder.withParameter("/zookeeper", "path", path.equals("/") ? null : path);
  }

  /**
   * Returns the paths of the znode's ancestors for the breadcrumb navigation, from the top down.
   * Only the nearest 32 are included.
   */
  public List<String> ancestors() {
    int maxAncestors = 32;
    List<String> ancestors = new ArrayList<>();
    for (String next = path; !next.equals("/") && ancestors.size() < maxAncestors; ) {
      next = ZnodePaths.parent(next);
      ancestors.add(0, next);
    }
    return ancestors;
  }

  /** Returns whether ZooKeeper allows deleting this znode at all. */
  public boolean isDeletable() {
    return !ZnodeAdminActions.RESERVED_PATHS.contains(path);
  }
}
