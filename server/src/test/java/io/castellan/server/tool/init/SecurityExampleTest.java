package io.castellan.server.tool.init;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.tool.commandtree.CommandRun;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Follows the manual's example for ZooKeeper mode, on the sample files. */
@Tag("slow")
@Isolated
@SuppressWarnings("try") // ZooKeeper's close may be interrupted.
class SecurityExampleTest {
  private static final String JAAS = "java.security.auth.login.config";

  private final int kafkaPort = FreePorts.free();
  private final int zooKeeperPort = FreePorts.free();
  @TempDir Path directory;

  @Test
  void theExampleClosesZooKeeperAndWithoutThatPartTheStartWarns() throws Exception {
    String manual = Files.readString(Path.of("../docs/guide/secure-zookeeper-mode.md"));
    List<String> blocks =
        Pattern.compile("(?s)```(?:properties|text)\n(.*?)```")
            .matcher(manual.substring(manual.indexOf("## Example")))
            .results()
            .map(block -> block.group(1))
            .toList();
    // This run also leaves znodes without ACLs and, since it is killed, a session to close.
    try (NodeProcess node =
        start(blocks.get(0).replace("zookeeper.set.acl=true", ""), "", List.of())) {
      assertLinesMatch(
          List.of("warning: ZooKeeper listens only on 127.0.0.1.*"), node.awaitReady());
    }

    Path jaas = Files.writeString(directory.resolve("jaas.conf"), blocks.get(2));
    Properties client = new Properties();
    client.load(new StringReader(blocks.get(3) + "bootstrap.servers=localhost:" + kafkaPort));
    try (NodeProcess node =
        start(blocks.get(0), blocks.get(1), List.of("-D" + JAAS + "=" + jaas))) {
      assertEquals(List.of(), node.awaitReady());
      try (Admin admin = Admin.create(client);
          ZooKeeper anonymous = new ZooKeeper("127.0.0.1:" + zooKeeperPort, 30_000, event -> {})) {
        var acl =
            new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL),
                new AccessControlEntry(
                    "User:alice", "*", AclOperation.WRITE, AclPermissionType.ALLOW));
        admin.createAcls(List.of(acl)).all().get();
        assertThrows(
            KeeperException.SessionClosedRequireAuthException.class,
            () -> anonymous.delete("/kafka-acl/Topic/orders", -1));
      }

      String[] health = {
        "health",
        "--bootstrap-server=localhost:" + kafkaPort,
        "--zookeeper=localhost:" + zooKeeperPort,
        "--command-config="
            + Files.writeString(directory.resolve("admin.properties"), blocks.get(3)),
        "--ignore=log_dir_filling"
      };
      CommandRun refused = CommandRun.of(health);
      assertEquals(1, refused.exitCode(), refused::toString);
      assertTrue(refused.out().contains("JAAS file"), refused::toString);
      System.setProperty(JAAS, jaas.toString());
      try {
        CommandRun admitted = CommandRun.of(health);
        assertEquals(0, admitted.exitCode(), admitted::toString);
      } finally {
        System.clearProperty(JAAS);
      }
    }
  }

  private NodeProcess start(String brokerKeys, String zooKeys, List<String> jvmOptions)
      throws IOException {
    return new NodeProcess(
        directory,
        jvmOptions,
        "--zoo-cfg=" + sample("zoo.cfg", zooKeys),
        "--server-properties="
            + sample(
                "server.properties",
                brokerKeys + "advertised.listeners=SASL_PLAINTEXT://localhost:9092"));
  }

  private Path sample(String name, String added) throws IOException {
    String text =
        Files.readString(Path.of("../config", name)).replaceFirst("(?m)^listeners=.*", "") + added;
    return Files.writeString(
        directory.resolve(name),
        text.replace(":9092", ":" + kafkaPort)
            .replaceAll("\\b2181\\b", "" + zooKeeperPort)
            .replace("=data/", "=" + directory + "/"));
  }
}
