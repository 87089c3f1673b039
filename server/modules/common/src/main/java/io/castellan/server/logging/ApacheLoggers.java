package io.castellan.server.logging;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Says which of Apache's loggers stand for Castellan's, which are named after their classes. A
 * logger has Apache's as further ancestors, so their levels and appenders apply to it.
 */
public final class ApacheLoggers {
  private static final String SERVER = "io.castellan.server";
  private static final List<String> FAMILIES =
      List.of("kafka", "org.apache.kafka", "org.apache.zookeeper");

  /**
   * Each line has a package or class below {@link #SERVER}, and the loggers with its job in Kafka 3
   * and 4 or in ZooKeeper. The first decides if they disagree. After {@code =}, patterns print that
   * name too, because log collectors select by it.
   */
  private static final String TABLE =
      """
      amqp
      amqpnode
      auth org.apache.kafka.common.security
      console
      derived
      kafka.broker.KafkaBroker kafka.server.KafkaServer kafka.server.BrokerServer
      kafka.controller = kafka.controller.KafkaController org.apache.kafka.controller.QuorumController
      kafka.coordinator kafka.coordinator org.apache.kafka.coordinator
      kafka.group kafka.coordinator.group.GroupCoordinator org.apache.kafka.coordinator.group
      kafka.kraft.controller = org.apache.kafka.controller.QuorumController kafka.controller.KafkaController
      kafka.log kafka.log org.apache.kafka.storage.internals.log
      kafka.network kafka.network org.apache.kafka.common.network.Selector
      kafka.partition kafka.server.ReplicaManager kafka.cluster.Partition
      kafka.partition.LogManager kafka.log.LogManager
      kafka.partition.StateChangeLogger = state.change.logger
      kafka.partition.cleaner = kafka.log.LogCleaner org.apache.kafka.storage.internals.log.LogCleaner
      kafka.raft org.apache.kafka.raft.KafkaRaftClient kafka.raft
      kafka.replication kafka.server.ReplicaFetcherThread
      kafka.security kafka.security org.apache.kafka.common.security
      kafka.share kafka.server.share org.apache.kafka.coordinator.share
      kafka.tier kafka.log.remote org.apache.kafka.server.log.remote
      kafka.txn kafka.coordinator.transaction org.apache.kafka.coordinator.transaction
      kafka.zk kafka.zk kafka.zookeeper
      kafka.zk.channel = kafka.controller.RequestSendThread org.apache.kafka.controller.QuorumController
      kafka.zk.controller = kafka.controller.KafkaController org.apache.kafka.controller.QuorumController
      kafkaclient org.apache.kafka.clients
      mqtt
      net org.apache.kafka.common.network
      schemas io.confluent.kafka.schemaregistry
      service.ZooKeeperService org.apache.zookeeper.server
      stomp
      tls org.apache.kafka.common.network
      zk org.apache.zookeeper.server.ZooKeeperServer
      zk.ZkConnection org.apache.zookeeper.server.NIOServerCnxn org.apache.zookeeper.server.NettyServerCnxn
      zk.admin org.apache.zookeeper.server.admin
      zk.quorum org.apache.zookeeper.server.quorum.QuorumPeer
      zk.quorum.election org.apache.zookeeper.server.quorum.FastLeaderElection org.apache.zookeeper.server.quorum.QuorumCnxManager
      zk.request org.apache.zookeeper.server.NIOServerCnxn org.apache.zookeeper.server.NettyServerCnxn
      zk.store org.apache.zookeeper.server.persistence
      zkclient org.apache.zookeeper.ClientCnxn
      """;

  /** Loggers that have Apache's name, and one that every file of Kafka's has. */
  private static final List<String> SAME_NAME =
      List.of(
          "kafka.authorizer.logger",
          "kafka.request.logger",
          "kafka.network.RequestChannel$",
          "org.apache.zookeeper.audit.Slf4jAuditLogger");

  private record Alias(List<String> names, boolean printed) {}

  private final Map<String, Alias> aliases = new TreeMap<>();

  /** The code that the servers share counts as Kafka's, unless the process has no Kafka node. */
  public ApacheLoggers(boolean kafka) {
    Alias rest = new Alias(List.of(kafka ? "kafka.server" : "org.apache.zookeeper.server"), false);
    aliases.put(SERVER, rest);
    for (String line : TABLE.lines().toList()) {
      List<String> words = new ArrayList<>(List.of(line.split(" ")));
      String own = SERVER + "." + words.remove(0);
      boolean printed = words.remove("=");
      aliases.put(own, !kafka && line.contains("apache.kafka") ? rest : new Alias(words, printed));
    }
  }

  /** Returns the names of Castellan's loggers that Apache's stand for. */
  Set<String> ownNames() {
    return aliases.keySet();
  }

  /** Returns Apache's names that have an effect, with their ancestors. */
  Set<String> apacheNames() {
    Set<String> names = new TreeSet<>();
    SAME_NAME.forEach(name -> names.addAll(lineage(name)));
    aliases.values().forEach(alias -> alias.names().forEach(name -> names.addAll(lineage(name))));
    return names;
  }

  /** Returns whether this names a class or package of Apache's servers that nothing stands for. */
  public boolean lacks(String logger) {
    return lineage(logger).stream().anyMatch(FAMILIES::contains) && !apacheNames().contains(logger);
  }

  /** Returns the logger and its ancestors without the root, the most specific first. */
  List<String> ancestry(String logger) {
    List<String> own = lineage(logger);
    for (int i = 0; i < own.size(); i++) {
      Alias alias = aliases.get(own.get(i));
      if (alias != null) {
        Set<String> ancestry = new LinkedHashSet<>(own.subList(0, i + 1));
        ancestry.addAll(alias.names());
        for (String name : alias.names()) {
          ancestry.addAll(lineage(name).stream().takeWhile(n -> !FAMILIES.contains(n)).toList());
        }
        // A level on io.castellan is more specific than one on all of Kafka.
        ancestry.addAll(own);
        alias.names().forEach(name -> ancestry.addAll(lineage(name)));
        return List.copyOf(ancestry);
      }
    }
    return own;
  }

  /** Returns the name that a pattern prints for the logger. */
  String printedName(String logger) {
    for (String name : lineage(logger)) {
      Alias alias = aliases.get(name);
      if (alias != null) {
        return alias.printed() ? alias.names().get(0) : logger;
      }
    }
    return logger;
  }

  /** Returns a name and its prefixes, which Logback ends at a dot or a dollar sign. */
  static List<String> lineage(String name) {
    List<String> names = new ArrayList<>(List.of(name));
    for (int i = name.length() - 1; i > 0; i--) {
      if (name.charAt(i) == '.' || name.charAt(i) == '$') {
        names.add(name.substring(0, i));
      }
    }
    return names;
  }
}
