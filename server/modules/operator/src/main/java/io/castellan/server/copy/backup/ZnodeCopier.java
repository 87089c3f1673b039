package io.castellan.server.copy.backup;

import static io.castellan.server.text.NumberAndTimeFormatter.count;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.copy.CopyReport;
import io.castellan.server.copy.core.Difference;
import io.castellan.server.copy.core.Difference.Kind;
import io.castellan.server.copy.state.ClusterState.StoredLogin;
import io.castellan.server.copy.store.BackupExtras;
import io.castellan.server.copy.store.BackupManifest.Blob;
import io.castellan.server.copy.store.BackupStore;
import io.castellan.server.json.JsonMappers;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.zkclient.BlockingZkCalls;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkMultiOperation;
import io.castellan.server.zkclient.ZkToolConfig;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.GetAcl;
import io.castellan.zk.protocol.message.GetChildren;
import io.castellan.zk.protocol.message.GetData;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.Sync;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.URLEncoder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Saves and restores the applications' persistent znodes. The brokers' own are left out, because
 * the cluster that is restored into has its own.
 */
public final class ZnodeCopier {
  private static final Pattern KAFKA =
      Pattern.compile(
          "/(admin/(delete_topics|reassign_partitions|preferred_replica_election)|brokers|cluster/(id|castellan_starts_\\d+)|config/(topics|brokers|users|clients|ips|groups|client-metrics|changes)|controller|controller_epoch|delegation_token|feature|isr_change_notification|kafka-acl[^/]*|latest_producer_id_block|log_dir_event_notification|migration)");

  /** A broker's own znode that backups of format 1 have. */
  private static final Pattern BROKER_STARTS = Pattern.compile(".*/cluster/castellan_starts_\\d+");

  private static final Pattern SEQUENTIAL = Pattern.compile("(?s).*(\\d{10})");

  /** Each may have a megabyte. */
  private static final int ZNODES_IN_FLIGHT = 64;

  private static final int BLOB_BYTES = 1 << 20;
  private static final int MULTI_BYTES = 200_000;

  /**
   * A znode as it is stored, after its parent.
   *
   * @param nextSequence a number above those of its sequential children
   */
  record Znode(String path, byte @Nullable [] data, List<Acl> acl, long nextSequence) {}

  private final ZkClient zk;
  private final BlockingZkCalls calls;
  private final CopyReport report;
  private final boolean hasChroot;

  /** The roots of Kafka clusters that {@link #save} has come across. */
  private final List<String> kafkaRoots = new ArrayList<>();

  ZnodeCopier(String address, Map<String, String> config, CopyContext context) {
    var tool = new ZkToolConfig(address, config);
    ZooKeeperConnect connect = tool.connect();
    zk = context.resources().add(tool.start(context.transport()));
    calls = new BlockingZkCalls(connect.connectionTimeoutMs(), ZnodeCopier::failure);
    report = context.report();
    hasChroot = !connect.chroot().isEmpty();
  }

  private static ClusterException failure(String path, KeeperError error) {
    return ClusterException.unavailable(
        "Cannot copy znode "
            + path
            + " ("
            + error
            + "). "
            + (error == KeeperError.NO_AUTH
                ? "Log in as a super user, with zookeeper.digest in the file of --command-config."
                : "Check --zookeeper."));
  }

  private Map<String, GetData.Response> data(List<String> paths) {
    return calls.call(paths, (path, done) -> zk.getData(path, false, done));
  }

  private void requireRoot() {
    calls.<Sync.Response>call(List.of("/"), zk::sync);
    if (data(List.of("/")).isEmpty()) {
      throw failure("/", KeeperError.NO_NODE);
    }
  }

  List<Blob> save(BackupExtras.BlobSink writer) throws IOException {
    requireRoot();
    List<Blob> blobs = new ArrayList<>();
    List<Znode> unsaved = new ArrayList<>();
    Deque<List<String>> pending = new ArrayDeque<>(List.of(List.of("/")));
    for (long size = 0; !pending.isEmpty(); ) {
      List<String> next = new ArrayList<>();
      for (Znode znode : read(pending.pop(), next)) {
        unsaved.add(znode);
        size += znode.path.length() + (znode.data == null ? 0L : znode.data.length);
      }
      next.removeIf(path ->
          (path.equals("/zookeeper") && !hasChroot)
              || kafkaRoots.stream()
                  .anyMatch(root ->
                      path.startsWith(root)
                          && KAFKA.matcher(path.substring(root.length())).matches()));
      RequestBatches.of(next, ZNODES_IN_FLIGHT).forEach(pending::push);
      if (size >= BLOB_BYTES || pending.isEmpty()) {
        blobs.add(
            writer.add(Unpooled.wrappedBuffer(JsonMappers.DEFAULT.writeValueAsBytes(unsaved))));
        unsaved.clear();
        size = 0;
      }
    }
    return blobs;
  }

  /** Adds the credentials that a cluster keeps in the saved tree, if this login may read them. */
  List<StoredLogin> withCredentials(List<StoredLogin> users, String clusterId) {
    try {
      for (String root : kafkaRoots) {
        // After a migration to KRaft, the znodes have old passwords.
        if (json(root + "/cluster/id").path("id").asText().equals(clusterId)
            && hasController(root)) {
          return users.stream()
              .map(login -> login.credential() == null ? withCredential(login, root) : login)
              .toList();
        }
      }
    } catch (ClusterException e) {
      report.notice(e.getMessage());
    }
    return users;
  }

  private boolean hasController(String root) {
    return data(List.of(root + "/controller")).values().stream()
        .anyMatch(znode -> znode.stat().ephemeralOwner() != 0);
  }

  private StoredLogin withCredential(StoredLogin login, String root) {
    String name = URLEncoder.encode(login.user(), UTF_8).replace("*", "%2A").replace("+", "%20");
    return login.with(
        json(root + "/config/users/" + name).path("config").path(login.mechanism()).textValue());
  }

  private JsonNode json(String path) {
    GetData.Response znode = data(List.of(path)).get(path);
    byte[] text = znode == null ? null : znode.data();
    return JsonMappers.readOrMissing(
        JsonMappers.STRICT, text == null ? "" : new String(text, UTF_8));
  }

  /** Adds the paths of the znodes' children to {@code next}. */
  private List<Znode> read(List<String> paths, List<String> next) {
    Map<String, GetData.Response> data = data(paths);
    Map<String, GetAcl.Response> acls = calls.call(paths, zk::getAcl);
    Map<String, GetChildren.Response> children =
        calls.call(paths, (path, done) -> zk.getChildren(path, false, done));
    List<Znode> znodes = new ArrayList<>();
    data.forEach((path, znode) -> {
      GetAcl.Response acl = acls.get(path);
      GetChildren.Response names = children.get(path);
      if (acl == null || names == null || znode.stat().ephemeralOwner() != 0) {
        return;
      }
      // Without ADMIN, a digest is masked, and nobody could use the restored znode.
      if (acl.acl().stream()
          .anyMatch(
              entry -> entry.id().scheme().equals("digest") && entry.id().id().endsWith(":x"))) {
        throw failure(path, KeeperError.NO_AUTH);
      }
      String parent = path.equals("/") ? "" : path;
      if (names.children().containsAll(List.of("brokers", "controller_epoch"))) {
        kafkaRoots.add(parent);
      }
      names.children().forEach(name -> next.add(parent + "/" + name));
      // Ten digits may also be a time. A sequence number is at most the counter, and what has
      // been created since that was read.
      long bound = creations(acl.stat()) + names.children().size();
      long highest =
          names.children().stream()
              .map(SEQUENTIAL::matcher)
              .filter(Matcher::matches)
              .mapToLong(name -> Long.parseLong(name.group(1)))
              .filter(sequence -> sequence <= bound)
              .max()
              .orElse(-1);
      znodes.add(new Znode(path, znode.data(), acl.acl(), highest + 1));
    });
    return znodes;
  }

  /** Returns how many children a znode has ever had, which is its next sequence number. */
  private static long creations(Stat stat) {
    return (Integer.toUnsignedLong(stat.cversion()) + stat.numChildren()) / 2;
  }

  /** Creates the znodes that are missing, and returns those that it leaves with other data. */
  public List<Difference> restore(BackupStore store, List<Blob> blobs) throws IOException {
    requireRoot();
    List<Difference> others = new ArrayList<>();
    long created = 0;
    Map<String, Long> counters = new HashMap<>();
    for (Blob blob : blobs) {
      for (List<Znode> some :
          RequestBatches.of(
              List.of(BackupStore.parse(ByteBufUtil.getBytes(store.read(blob)), Znode[].class)),
              ZNODES_IN_FLIGHT)) {
        Map<String, Znode> missing = new LinkedHashMap<>();
        some.forEach(znode -> missing.put(znode.path, znode));
        missing.keySet().removeIf(BROKER_STARTS.asMatchPredicate());
        some.stream()
            .filter(znode -> znode.nextSequence > 0)
            .forEach(znode -> counters.put(znode.path, znode.nextSequence));
        data(List.copyOf(missing.keySet()))
            .forEach((path, present) -> {
              if (!Arrays.equals(
                      orEmpty(present.data()), orEmpty(requireNonNull(missing.remove(path)).data))
                  && !path.equals("/")) {
                others.add(
                    Kind.ZNODES.of(
                        "Znode " + path + " exists with other data, and is left alone."));
              }
            });
        created +=
            calls
                .<Create.Response>call(
                    missing.keySet(),
                    (path, done) -> {
                      Znode znode = requireNonNull(missing.get(path));
                      zk.create(path, znode.data, znode.acl, CreateMode.PERSISTENT, done);
                    })
                .size();
      }
    }
    counters.forEach(this::advanceCounter);
    report.line("Restored " + count(created, "znode") + ".");
    return others;
  }

  private static byte[] orEmpty(byte @Nullable [] data) {
    return data == null ? new byte[0] : data;
  }

  /**
   * Makes new sequential children follow the restored ones. Only creating a child moves the
   * counter.
   */
  private void advanceCounter(String parent, long nextSequence) {
    GetData.Response znode = data(List.of(parent)).get(parent);
    if (znode == null || znode.stat().numChildren() == 0) {
      return;
    }
    String child = (parent.equals("/") ? "" : parent) + "/castellan-restore";
    int step = Math.max(1, MULTI_BYTES / (2 * child.length() + 100));
    for (long left = nextSequence - creations(znode.stat()); left > 0; left -= step) {
      List<ZkMultiOperation> writes = new ArrayList<>();
      for (long i = 0; i < Math.min(left, step); i++) {
        writes.add(new ZkMultiOperation.CreateNode(child, null, Acl.OPEN, CreateMode.PERSISTENT));
        writes.add(new ZkMultiOperation.DeleteNode(child, -1));
      }
      calls.<Multi.Response>call(List.of(parent), (path, done) -> zk.multi(writes, done));
    }
  }
}
