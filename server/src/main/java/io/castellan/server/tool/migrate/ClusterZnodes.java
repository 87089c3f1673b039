package io.castellan.server.tool.migrate;

import io.castellan.server.config.AuthorizerZkConfig;
import io.castellan.server.config.Settings;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.zk.data.BrokerZnode;
import io.castellan.server.kafka.zk.data.ClusterIdZnode;
import io.castellan.server.kafka.zk.data.ControllerZnode;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.server.kafka.zk.data.MigrationZnode;
import io.castellan.server.kafka.zk.data.ResourceAclZnode;
import io.castellan.zk.protocol.message.GetData;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the znodes that hold a cluster's metadata.
 *
 * @param aclZnodes where the authorizer keeps the ACLs, which is usually the same place
 */
record ClusterZnodes(Znodes znodes, Znodes aclZnodes) {
  /** Opens the places that a broker's config names. */
  static ClusterZnodes open(Settings settings, Function<ZooKeeperConnect, Znodes> opener) {
    ZooKeeperConnect connect = ZooKeeperConnect.of(settings);
    ZooKeeperConnect forAcls = AuthorizerZkConfig.of(settings, connect);
    Znodes znodes = opener.apply(connect);
    if (forAcls != null
        && znodes instanceof StoredZnodes
        && !forAcls.servers().equals(connect.servers())) {
      throw new MigrationException(
          "authorizer.zookeeper.url names other servers than zookeeper.connect. Start both ZooKeepers, and remove --zoo-cfg");
    }
    return new ClusterZnodes(znodes, forAcls == null ? znodes : opener.apply(forAcls));
  }

  void checkNoBrokers() {
    List<String> brokers = znodes.children(BrokerZnode.PARENT);
    if (!brokers.isEmpty()) {
      throw new MigrationException(
          "The brokers %s are running. Stop all brokers first. One that was killed counts until its ZooKeeper session expires",
          brokers);
    }
  }

  String clusterId() {
    byte[] data = data(ClusterIdZnode.PATH);
    if (data == null) {
      throw new MigrationException(
          "ZooKeeper has no %s, so it holds no cluster. Check zookeeper.connect and its chroot",
          ClusterIdZnode.PATH);
    }
    return ClusterIdZnode.decode(data);
  }

  /** Refuses a cluster that Apache Kafka's online migration (KIP-866) has touched. */
  void checkNotMigrating() {
    GetData.Response controller = znodes.read(ControllerZnode.PATH);
    if (znodes.read(MigrationZnode.PATH) != null
        || (controller != null && ControllerZnode.decode(controller.data()).refusal() != null)) {
      throw new MigrationException(
          "The cluster is in the middle of Apache Kafka's online migration to KRaft. Finish it with Apache Kafka, or revert it and delete %s",
          MigrationZnode.PATH);
    }
  }

  byte @Nullable [] data(String path) {
    GetData.Response znode = znodes.read(path);
    return znode == null ? null : znode.data();
  }

  /** Returns the children of a znode, sorted by name. */
  Map<String, GetData.Response> childData(String parent) {
    return childData(znodes, parent);
  }

  /** Returns the configs of all entities, by their paths below {@code /config}. */
  Map<String, Map<String, String>> entityConfigs() {
    List<String> parents = new ArrayList<>(List.of("topics", "brokers", "users", "clients", "ips"));
    parents.addAll(EntityConfigZnode.KRAFT_ONLY_TYPES);
    znodes
        .children(EntityConfigZnode.USERS)
        .forEach(user -> parents.add("users/" + user + "/clients"));
    Map<String, Map<String, String>> configs = new TreeMap<>();
    for (String parent : parents) {
      String path = EntityConfigZnode.ROOT + "/" + parent;
      childData(path)
          .forEach((name, znode) ->
              configs.put(
                  parent + "/" + name, EntityConfigZnode.decode(path + "/" + name, znode.data())));
    }
    return configs;
  }

  Map<ResourcePattern, Set<KafkaAclEntry>> acls() {
    Map<ResourcePattern, Set<KafkaAclEntry>> acls = new LinkedHashMap<>();
    for (ResourceType type : ResourceType.values()) {
      for (boolean prefixed : List.of(false, true)) {
        childData(aclZnodes, ResourceAclZnode.parent(type, prefixed))
            .forEach((name, znode) -> {
              ResourcePattern pattern = new ResourcePattern(type, name, prefixed);
              acls.put(
                  pattern, ResourceAclZnode.decode(ResourceAclZnode.path(pattern), znode.data()));
            });
      }
    }
    return acls;
  }

  /** Returns the groups that have committed offsets to ZooKeeper. */
  List<String> groupsWithOffsets() {
    return znodes.children("/consumers").stream()
        .filter(group -> !znodes.children("/consumers/" + group + "/offsets").isEmpty())
        .toList();
  }

  private static Map<String, GetData.Response> childData(Znodes source, String parent) {
    Map<String, GetData.Response> found = new TreeMap<>();
    source
        .readAll(source.children(parent).stream().map(name -> parent + "/" + name).toList())
        .forEach((path, znode) -> found.put(path.substring(parent.length() + 1), znode));
    return found;
  }
}
