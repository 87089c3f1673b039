package io.castellan.server.ops.groups;

import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.RequestBatches;
import io.castellan.server.lag.Position;
import io.castellan.server.ops.client.ZnodePaths;
import io.castellan.server.ops.client.ZnodeSubtreeDeleter;
import io.castellan.server.ops.client.ZooKeeperClient;
import io.castellan.server.zkclient.ZkMultiOperation;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.GetAcl;
import io.castellan.zk.protocol.message.GetData;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The groups under {@code /consumers}. Each has the znodes {@code ids/CONSUMER}, {@code
 * owners/TOPIC/PARTITION} and {@code offsets/TOPIC/PARTITION}, any of which may be missing.
 */
public final class ZkGroupAdmin implements GroupAdmin {
  private static final int GROUPS_PER_BATCH = 50;

  /**
   * The maximum number of writes in one ZooKeeper multi. It keeps the request below jute.maxbuffer,
   * which is 1 MiB by default.
   */
  private static final int WRITES_PER_MULTI = 1_000;

  private static final int ANY_VERSION = -1;

  private final ZooKeeperClient zooKeeper;
  private final String root;

  public ZkGroupAdmin(ZooKeeperClient zooKeeper) {
    this.zooKeeper = zooKeeper;
    this.root = zooKeeper.kafkaPath("/consumers");
  }

  @Override
  public List<ListedGroup> list(Consumer<String> onFailure) {
    return zooKeeper.children(root).stream().map(ZkGroupAdmin::listed).toList();
  }

  private static ListedGroup listed(String id) {
    return new ListedGroup(id, GroupType.ZOOKEEPER, "", "", -1);
  }

  @Override
  public Map<String, DescribedGroup> describe(
      List<ListedGroup> groups, Consumer<GroupFailure> onFailure) {
    try {
      return describe(groups);
    } catch (OperationException e) {
      onFailure.accept(GroupFailure.unavailable(e.getMessage()));
      return Map.of();
    }
  }

  private Map<String, DescribedGroup> describe(List<ListedGroup> groups) {
    Map<String, List<String>> consumers =
        zooKeeper.children(groups.stream().map(group -> path(group, "ids")).toList());
    Function<ListedGroup, List<String>> consumersOf =
        group -> consumers.getOrDefault(path(group, "ids"), List.of());
    Map<String, Map<PartitionId, String>> owners =
        readPartitions(
            groups.stream().filter(g -> !consumersOf.apply(g).isEmpty()).toList(), "owners");

    Map<String, DescribedGroup> descriptions = new HashMap<>();
    for (ListedGroup group : groups) {
      // The owner znode of a partition holds CONSUMER_ID-THREAD_NUMBER. Strip the thread number to
      // get the consumer id.
      Map<String, List<PartitionId>> owned = new HashMap<>();
      owners
          .getOrDefault(group.id(), Map.of())
          .forEach((partition, owner) ->
              owned
                  .computeIfAbsent(owner.replaceFirst("-\\d+$", ""), id -> new ArrayList<>())
                  .add(partition));
      List<GroupMember> members = new ArrayList<>();
      for (String id : consumersOf.apply(group)) {
        Map<String, List<Integer>> assignment =
            GroupMember.byTopic(owned.getOrDefault(id, List.of()).stream());
        members.add(new GroupMember(id, null, null, null, assignment, List.of()));
      }
      descriptions.put(
          group.id(),
          new DescribedGroup(members.isEmpty() ? ListedGroup.EMPTY_STATE : "Stable", "", members));
    }
    return descriptions;
  }

  @Override
  public void forEachOffsets(
      List<ListedGroup> groups,
      BiConsumer<String, Map<PartitionId, Position>> onGroup,
      Consumer<GroupFailure> onFailure) {
    try {
      for (List<ListedGroup> batch : RequestBatches.of(groups, GROUPS_PER_BATCH)) {
        Map<String, Map<PartitionId, String>> texts = readPartitions(batch, "offsets");
        batch.forEach(
            g -> onGroup.accept(g.id(), parseOffsets(texts.getOrDefault(g.id(), Map.of()))));
      }
    } catch (OperationException e) {
      onFailure.accept(GroupFailure.unavailable(e.getMessage()));
    }
  }

  private static Map<PartitionId, Position> parseOffsets(Map<PartitionId, String> texts) {
    Map<PartitionId, Position> offsets = new HashMap<>();
    texts.forEach((partition, text) -> {
      if (text.matches("\\d{1,18}")) {
        offsets.put(partition, new Position(Long.parseLong(text), -1));
      }
    });
    return offsets;
  }

  /**
   * Reads each group's per-partition znodes ({@code DIRECTORY/TOPIC/PARTITION}) and returns their
   * data by group id. The directory is {@code offsets} or {@code owners}.
   */
  private Map<String, Map<PartitionId, String>> readPartitions(
      List<ListedGroup> groups, String directory) {
    List<String> topics = childPaths(groups.stream().map(group -> path(group, directory)).toList());
    List<String> partitions =
        childPaths(topics).stream()
            .filter(path -> ZnodePaths.name(path).matches("\\d{1,9}"))
            .toList();
    Map<String, Map<PartitionId, String>> texts = new HashMap<>();
    for (Map.Entry<String, GetData.Response> znode : zooKeeper.getData(partitions).entrySet()) {
      String[] names = znode.getKey().substring(root.length() + 1).split("/", -1);
      byte[] data = znode.getValue().data();
      if (data != null) {
        texts
            .computeIfAbsent(names[0], id -> new HashMap<>())
            .put(
                new PartitionId(names[2], Integer.parseInt(names[3])),
                new String(data, StandardCharsets.UTF_8).strip());
      }
    }
    return texts;
  }

  private List<String> childPaths(List<String> parents) {
    List<String> paths = new ArrayList<>();
    zooKeeper
        .children(parents)
        .forEach((parent, names) -> names.forEach(name -> paths.add(parent + "/" + name)));
    return paths;
  }

  @Override
  public Snapshot load(String id) {
    // An id with a slash would refer to a znode inside another group.
    if (id.isEmpty() || id.contains("/") || zooKeeper.getData(root + "/" + id) == null) {
      throw OperationException.notFound(
          "Group " + id + " does not exist under " + root + " in ZooKeeper.");
    }
    ListedGroup group = listed(id);
    // Read the "ids" znode, which lists the group's members, only to check access: the read throws
    // if an ACL denies it.
    zooKeeper.getData(path(group, "ids"));
    List<ListedGroup> groups = List.of(group);
    return new Snapshot(
        group,
        Objects.requireNonNull(describe(groups).get(id)),
        parseOffsets(readPartitions(groups, "offsets").getOrDefault(id, Map.of())));
  }

  @Override
  public void setOffsets(ListedGroup group, Map<PartitionId, Long> offsets) {
    Map<String, byte[]> znodes = new TreeMap<>();
    offsets.forEach((id, offset) ->
        znodes.put(
            path(group, "offsets/" + id.topic() + "/" + id.partition()),
            offset.toString().getBytes(StandardCharsets.UTF_8)));
    Set<String> existing = zooKeeper.stats(znodes.keySet()).keySet();
    List<Acl> acl = existing.size() == znodes.size() ? List.of() : aclOf(group);
    Set<String> parents = new HashSet<>();
    List<ZkMultiOperation> writes = new ArrayList<>();
    znodes.forEach((path, data) -> {
      if (existing.contains(path)) {
        writes.add(new ZkMultiOperation.SetNode(path, data, ANY_VERSION));
      } else {
        if (parents.add(ZnodePaths.parent(path))) {
          zooKeeper.createParents(path, acl);
        }
        writes.add(new ZkMultiOperation.CreateNode(path, data, acl, CreateMode.PERSISTENT));
      }
    });
    String operation = "reset the offsets of group " + group.id();
    for (List<ZkMultiOperation> batch : RequestBatches.of(writes, WRITES_PER_MULTI)) {
      zooKeeper.multi(batch, operation);
      operation = "reset the remaining offsets of group " + group.id();
    }
  }

  /** New znodes get the ACL of the group's znode, so that its consumers can write them. */
  private List<Acl> aclOf(ListedGroup group) {
    GetAcl.Response response = zooKeeper.getAcl(root + "/" + group.id());
    if (response == null) {
      throw OperationException.notFound("Group " + group.id() + " has just been deleted.");
    }
    return response.acl();
  }

  @Override
  public void deleteOffsets(Snapshot snapshot, String topic, List<Integer> partitions) {
    if (snapshot.isActive()) {
      throw snapshot.group().stillActive("delete offsets of");
    }
    ZnodeSubtreeDeleter.run(zooKeeper, path(snapshot.group(), "offsets/" + topic), ANY_VERSION);
  }

  @Override
  public void delete(ListedGroup group) {
    ZnodeSubtreeDeleter.run(zooKeeper, root + "/" + group.id(), ANY_VERSION);
  }

  private String path(ListedGroup group, String relativePath) {
    return root + "/" + group.id() + "/" + relativePath;
  }
}
