package io.castellan.compat.harness;

import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node of a {@link KafkaCluster}: what it keeps between starts, and its process while it runs.
 */
final class KafkaNode {
  final int id;
  final Roles roles;
  final int port = FreePorts.free();

  /** The port of the CONTROLLER listener, or in ZooKeeper mode of the ZooKeeper server. */
  final int controllerPort = FreePorts.free();

  final List<String> config = new ArrayList<>();
  final List<String> extraListeners = new ArrayList<>();
  private final Path clusterDirectory;

  /** Whether this is one of the initial voters of a KRaft quorum. */
  boolean voter;

  volatile @Nullable TestServer process;

  KafkaNode(int id, Roles roles, Path clusterDirectory) {
    this.id = id;
    this.roles = roles;
    this.clusterDirectory = clusterDirectory;
  }

  Path directory() {
    return SingleBroker.subdirectory(clusterDirectory, "node-" + id);
  }

  boolean isRunning() {
    return process != null;
  }

  boolean isBroker() {
    return roles != Roles.CONTROLLER;
  }

  boolean isController() {
    return roles != Roles.BROKER;
  }

  String controllerAddress() {
    return "127.0.0.1:" + controllerPort;
  }
}
