package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.tool.commandtree.CommandRun;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProvisionCommandTest {
  @TempDir Path directory;
  private String brokers = "127.0.0.1:" + FreePorts.free();

  @Test
  @Tag("slow")
  void waitsForBrokersAppliesChangesAndDeletesNothing() throws Exception {
    try (var cluster = new KraftTestCluster(directory, 1)) {
      for (int id : List.of(1, 2)) {
        cluster.define(
            id,
            id == 1 ? KraftTestCluster.COMBINED : "broker",
            Map.of(
                KraftConfig.QUORUM_TYPE,
                "raft",
                "authorizer.class.name",
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users",
                "User:ANONYMOUS"));
        cluster.format(id, "-t", "Q2FzdGVsbGFuLUtSYWZ0LQ");
      }
      cluster.start(1);
      brokers = cluster.bootstrapServers();
      Files.writeString(directory.resolve("password"), "s3cret\n");
      String first =
          """
          users: [{name: 1e3, passwordFile: password}]
          acls: [{principal: 1e3, consumer: true, topic: 007, group: no}]
          topics:
          - {name: 007, partitions: 2, replicationFactor: 2, config: {retention.ms: 1d, segment.ms: 1h}}
          """
              + IntStream.range(0, 300)
                  .mapToObj(i -> "- name: t" + i + "\n")
                  .collect(Collectors.joining());
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", brokers))) {
        var waiting =
            new FutureTask<>(
                () -> expect(0, first, "waiting: Cannot create topic 007", "305 created"));
        new Thread(waiting).start();
        Await.until(
            "the first pass",
            () -> admin.describeUserScramCredentials().users().get().contains("1e3"));
        cluster.start(2);
        waiting.get();
        expect(0, first, "0 created, 1 altered, 304 unchanged, 0 refused.");
        expect(
            1,
            """
            topics:
            - {name: t0, replicationFactor: 2}
            - {name: t1, config: {wrong.key: 1}}
            - {name: bad, config: {wrong.key: 1}}
            - {name: 007, partitions: 3, config: {retention.ms: 2d}}
            """,
            "topic t0. Its replicationFactor is 1",
            "wrong.key",
            "1 altered, 0 unchanged, 3 refused.");
        expect(1, "topics: [{name: 007, partitions: 2}]", "partitions cannot be removed");

        var topic = new ConfigResource(ConfigResource.Type.TOPIC, "007");
        var config = admin.describeConfigs(List.of(topic)).all().get().values().iterator().next();
        assertEquals("172800000", config.get("retention.ms").value());
        assertEquals("3600000", config.get("segment.ms").value());
        assertEquals(
            3,
            admin
                .describeTopics(List.of("007"))
                .allTopicNames()
                .get()
                .values()
                .iterator()
                .next()
                .partitions()
                .size());
        assertEquals(301, admin.listTopics().names().get().size());
        assertEquals(List.of("1e3"), admin.describeUserScramCredentials().users().get());
        assertEquals(
            List.of("007", "007", "no"),
            admin.describeAcls(AclBindingFilter.ANY).values().get().stream()
                .map(acl -> acl.pattern().name())
                .sorted()
                .toList());
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          topic: []                                           | Unknown key topic
          topics: [                                           | line 1
          {topics: [], topics: []}                            | topics is given twice
          topics: [{name: a}, {name: a}]                      | topics[1]: a is listed twice
          topics: [{name: a, partitions: 0}]                  | partitions must be
          topics: [{name: __consumer_offsets}]                | is internal
          users: [{name: a, password: s3cret}]                | Unknown key password
          users: [{name: a, passwordFile: s3cret}]            | The passwordFile of a does not exist
          users: [{name: castellan-node}]                     | reserved
          acls: [{principal: a, topic: a, consumer: true}]    | acls[0]: consumer needs topic and group
          acls: [{principal: a, permission: }]                | permission must be allow or deny
          """)
  void anInvalidFileIsRefusedBeforeAnyRequest(String file, String error) throws Exception {
    assertEquals("", expect(2, file, error).out());
  }

  private CommandRun expect(int exitCode, String yaml, String... texts) throws Exception {
    Path file = Files.writeString(directory.resolve("wanted.yaml"), yaml);
    CommandRun run =
        CommandRun.of("provision", file.toString(), "--wait=3m", "--bootstrap-server", brokers);
    assertEquals(exitCode, run.exitCode(), run::toString);
    assertTrue(Stream.of(texts).allMatch(run.toString()::contains), run::toString);
    assertFalse(run.toString().contains("s3cret"), run::toString);
    return run;
  }
}
