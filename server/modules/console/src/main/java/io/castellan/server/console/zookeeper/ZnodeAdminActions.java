package io.castellan.server.console.zookeeper;

import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ZnodePaths;
import io.castellan.server.ops.client.ZnodeSubtreeDeleter;
import io.castellan.server.ops.client.ZooKeeperClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.message.GetAcl;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Creates, changes and deletes znodes. */
final class ZnodeAdminActions {
  /**
   * The paths that ZooKeeper refuses to delete. A recursive delete must reject them up front, or it
   * would remove their children before failing.
   */
  static final Set<String> RESERVED_PATHS =
      Set.of("/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota");

  private ZnodeAdminActions() {}

  record NewZnode(
      String path,
      @Nullable String data,
      @OpenApiDescription("TEXT by default") @Nullable ZnodeDataEncoding encoding,
      @OpenApiDescription(
              "Entries in the format scheme:id:permissions; world:anyone:cdrwa by default")
          List<String> acl,
      @OpenApiDescription("Appends a sequence number to the name") boolean sequential,
      @OpenApiDescription("Creates missing ancestors, with the same ACL") boolean createParents) {
    NewZnode {
      ZnodePaths.validateNew(path, sequential);
    }
  }

  record DataChange(
      String path,
      @OpenApiDescription("Empty by default") @Nullable String data,
      @OpenApiDescription("TEXT by default") @Nullable ZnodeDataEncoding encoding,
      @OpenApiDescription("The version that the znode must have, or -1 for any") int version) {
    DataChange {
      ZnodePaths.validate(path);
    }
  }

  record AclChange(
      String path,
      @OpenApiDescription(
              "Entries in the format scheme:id:permissions. A masked digest entry keeps its hash")
          List<String> acl,
      @OpenApiDescription("The ACL version that the znode must have, or -1 for any") int aversion) {
    AclChange {
      ZnodePaths.validate(path);
    }
  }

  record Deletion(
      String path,
      @OpenApiDescription("The version that the znode must have; any by default")
          @Nullable Integer version,
      @OpenApiDescription("Deletes the descendants too") boolean recursive) {
    Deletion {
      if (RESERVED_PATHS.contains(ZnodePaths.validate(path))) {
        throw OperationException.badRequest(path + " belongs to ZooKeeper and cannot be deleted.");
      }
    }
  }

  static String create(ZooKeeperClient zooKeeper, NewZnode znode) {
    byte[] data = decode(znode.path(), znode.data(), znode.encoding());
    List<Acl> acl = znode.acl().isEmpty() ? Acl.OPEN : AclEntry.parse(znode.acl(), List.of());
    if (znode.createParents()) {
      zooKeeper.createParents(znode.path(), acl);
    }
    CreateMode mode = znode.sequential() ? CreateMode.PERSISTENT_SEQUENTIAL : CreateMode.PERSISTENT;
    return "Created " + zooKeeper.create(znode.path(), data, acl, mode) + ".";
  }

  static String setData(ZooKeeperClient zooKeeper, DataChange change) {
    byte[] data = decode(change.path(), change.data(), change.encoding());
    Stat stat = zooKeeper.setData(change.path(), data, change.version());
    return "Saved " + change.path() + " as version " + stat.version() + ".";
  }

  private static byte[] decode(
      String path, @Nullable String text, @Nullable ZnodeDataEncoding encoding) {
    byte[] data =
        Objects.requireNonNullElse(encoding, ZnodeDataEncoding.TEXT)
            .decode(Objects.requireNonNullElse(text, ""));
    KafkaSecretMasker.requireUnmasked(path, data);
    return data;
  }

  static String setAcl(ZooKeeperClient zooKeeper, AclChange change) {
    GetAcl.Response current = ZnodeDetails.existing(change.path(), zooKeeper.getAcl(change.path()));
    // The new ACL may reuse password hashes from the ACL that was just read, so the write must fail
    // if the ACL has changed since. Therefore replace version -1 (any version) with the version
    // that was read.
    int aversion = change.aversion() == -1 ? current.stat().aversion() : change.aversion();
    zooKeeper.setAcl(change.path(), AclEntry.parse(change.acl(), current.acl()), aversion);
    return "Set the ACL of " + change.path() + ".";
  }

  static String delete(ZooKeeperClient zooKeeper, Deletion deletion) {
    int version = Objects.requireNonNullElse(deletion.version(), -1);
    if (!deletion.recursive()) {
      zooKeeper.delete(deletion.path(), version);
      return "Deleted " + deletion.path() + ".";
    }
    int descendants = ZnodeSubtreeDeleter.run(zooKeeper, deletion.path(), version) - 1;
    return "Deleted "
        + deletion.path()
        + " and "
        + NumberAndTimeFormatter.count(descendants, "descendant")
        + ".";
  }
}
