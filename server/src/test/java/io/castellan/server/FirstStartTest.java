package io.castellan.server;

import static io.castellan.server.KraftTestCluster.COMBINED;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.firststart.FirstStart;
import io.castellan.server.kafka.kraft.KraftNode;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.logging.LoggerCapture;
import io.castellan.server.startup.ConfigCheckCommand;
import io.castellan.server.startup.ServerCommandLineOptions;
import io.castellan.testing.Await;
import io.castellan.testing.RealTimers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starts KRaft nodes on directories that are empty or incomplete. */
@Timeout(180)
class FirstStartTest {
  private static final Map<String, String> RAFT = Map.of(KraftConfig.QUORUM_TYPE, "raft");

  @TempDir Path directory;

  @Test
  @Tag("slow")
  void majorityOfEmptyVotersFoundsAClusterOverScramAndLaterNodesLearnItsId() throws Exception {
    Map<String, String> config = new HashMap<>(RAFT);
    config.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT");
    config.put("sasl.mechanism.controller.protocol", "SCRAM-SHA-256");
    config.put("listener.name.controller.sasl.enabled.mechanisms", "SCRAM-SHA-256");
    config.put(
        "listener.name.controller.scram-sha-256.sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=node password=secret;");
    config.put("castellan.initial.scram.users", "node=secret");
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1, 2, 3)) {
      List.of(1, 2, 3).forEach(id -> cluster.define(id, "controller", config));
      cluster.define(4, "broker", config);
      cluster.define(5, "broker", config).put("cluster.id", "another-cluster");

      cluster.start(4, 3, 2);
      cluster.start(1);

      try (Admin admin = cluster.admin()) {
        String clusterId = admin.describeCluster().clusterId().get();
        for (int id = 1; id <= 4; id++) {
          assertEquals(clusterId, meta(cluster, id).clusterId());
          assertEquals("1", meta(cluster, id).version());
        }
      }
      String message =
          requireNonNull(assertThrows(ConfigException.class, () -> cluster.start(5)).getMessage());
      assertTrue(message.contains("cluster id another-cluster"), message);
      assertTrue(Files.notExists(cluster.logDir(5)));
    }
  }

  @Test
  void standaloneNodeFormatsItselfAndAnAddedDirectory() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      Map<String, String> config = cluster.define(1, COMBINED, RAFT);
      config.remove("controller.quorum.voters");
      config.put("controller.quorum.bootstrap.servers", "localhost:" + cluster.controllerPort(1));
      cluster.start(1);
      cluster.stop(1);

      config.put("log.dirs", cluster.logDir(1) + "," + cluster.logDir(2));
      cluster.start(1);

      try (Admin admin = cluster.admin()) {
        QuorumInfo.ReplicaState voter =
            admin.describeMetadataQuorum().quorumInfo().get().voters().get(0);
        assertEquals(
            String.valueOf(meta(cluster, 1).directoryId()), voter.replicaDirectoryId().toString());
      }
      assertEquals(meta(cluster, 1).clusterId(), meta(cluster, 2).clusterId());
    }
  }

  /** Node 1 is its own only bootstrap server, so only the others' calls tell it of the cluster. */
  @Test
  @Tag("slow")
  @RealTimers
  void wipedFirstVoterCreatesNoSecondCluster() throws Exception {
    String bootstrap = "controller.quorum.bootstrap.servers";
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1, 2, 3);
        LoggerCapture log =
            new LoggerCapture(Class.forName("io.castellan.server.kafka.raft.core.FoundingGuard"))) {
      Map<String, String> first = cluster.define(1, "controller", RAFT);
      for (var config :
          List.of(
              first,
              cluster.define(2, "controller", RAFT),
              cluster.define(3, "controller", RAFT))) {
        config.remove("controller.quorum.voters");
        config.put(bootstrap, "127.0.0.1:" + cluster.controllerPort(1));
        config.put("controller.quorum.auto.join.enable", "true");
      }
      cluster.start(1, 2, 3);
      String clusterId = requireNonNull(meta(cluster, 1).clusterId());
      awaitThreeVoters(cluster);

      wipeFirst(cluster);
      cluster.format(1, "-t", clusterId, "--standalone");
      cluster.start(1);
      awaitThreeVoters(cluster);

      wipeFirst(cluster);
      int earlier = log.lines().size();
      Closer waiting = new Closer();
      try (waiting) {
        KraftConfig formatted = new FirstStart(KraftConfig.of(first)).prepare();
        waiting.add(KraftNode.start(requireNonNull(formatted.raft()), (lane, cause) -> {}));
        Await.strictly("the refusal", () -> log.lines().size() > earlier);
      }

      Files.move(cluster.logDir(1), directory.resolve("refused"));
      first.put(
          bootstrap,
          "127.0.0.1:" + cluster.controllerPort(2) + ",127.0.0.1:" + cluster.controllerPort(3));
      cluster.start(1);
      awaitThreeVoters(cluster);
    }
  }

  private void wipeFirst(KraftTestCluster cluster) throws IOException {
    cluster.stop(1);
    Files.move(cluster.logDir(1), directory.resolve("lost-" + meta(cluster, 1).directoryId()));
  }

  /** Waits for three voters that have the whole log, one of them in node 1's present directory. */
  private static void awaitThreeVoters(KraftTestCluster cluster) throws Exception {
    String id = String.valueOf(meta(cluster, 1).directoryId());
    try (Admin admin =
        Admin.create(Map.of("bootstrap.controllers", "127.0.0.1:" + cluster.controllerPort(2)))) {
      Await.until(
          "three voters",
          () -> {
            var voters = admin.describeMetadataQuorum().quorumInfo().get().voters();
            return voters.size() == 3
                && voters.stream().map(QuorumInfo.ReplicaState::logEndOffset).distinct().count()
                    == 1
                && voters.stream()
                    .anyMatch(voter -> voter.replicaDirectoryId().toString().equals(id));
          });
    }
  }

  @Test
  void directoryOfAnOldReleaseGetsAnIdAndCheckReadsItsBootstrapRecords() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      cluster.define(1, "controller", RAFT);
      cluster.format(1, "-t", "abc", "-r", "3.4");
      Files.writeString(
          cluster.logDir(1).resolve("meta.properties"),
          "#\nnode.id=1\nversion=1\ncluster.id=abc\n");
      Path checkpoint = cluster.logDir(1).resolve("bootstrap.checkpoint");
      byte[] intact = Files.readAllBytes(checkpoint);
      Files.write(checkpoint, new byte[100]);
      var check =
          ServerCommandLineOptions.parse(
              List.of("--server-properties", directory.resolve("1.properties").toString()));
      String message =
          requireNonNull(
              assertThrows(
                      ConfigException.class,
                      () -> ConfigCheckCommand.run(check, Map.of(), Map.of()))
                  .getMessage());
      assertTrue(message.contains(checkpoint.toString()), message);

      Files.write(checkpoint, intact);
      cluster.start(1);

      assertNotNull(meta(cluster, 1).directoryId());
    }
  }

  private static KraftMetaProperties meta(KraftTestCluster cluster, int id) throws IOException {
    return KraftMetaProperties.read(cluster.logDir(id));
  }
}
