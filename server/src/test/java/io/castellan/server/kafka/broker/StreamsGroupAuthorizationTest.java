package io.castellan.server.kafka.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.StreamsGroupDescribe;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat;
import io.castellan.testing.Await;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a client that may describe a streams group but not the group's source or internal topics.
 */
class StreamsGroupAuthorizationTest {
  private static final Map<String, String> AUTHORIZER_CONFIG =
      Map.of(
          "authorizer.class.name", "kafka.security.authorizer.AclAuthorizer",
          "allow.everyone.if.no.acl.found", "true");

  @Test
  void describingStreamsGroupRequiresAuthorizationForItsTopics(@TempDir Path root)
      throws Exception {
    try (SingleBrokerTestCluster broker = new SingleBrokerTestCluster(root, AUTHORIZER_CONFIG);
        Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()));
        RawKafkaClient client = client(broker)) {
      Await.strictly("the member to join", () -> join(client) == ErrorCode.NONE);
      assertEquals(ErrorCode.NONE.code(), describe(client).errorCode());

      for (String topic : List.of(SampleKafkaRequests.TOPIC, "streams-changelog")) {
        AclBinding otherUserAcl =
            new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
                new AccessControlEntry(
                    "User:other", "*", AclOperation.READ, AclPermissionType.ALLOW));
        admin.createAcls(List.of(otherUserAcl)).all().get(10, TimeUnit.SECONDS);
        StreamsGroupDescribe.Response.DescribedGroup hidden = describe(client);
        assertEquals(ErrorCode.TOPIC_AUTHORIZATION_FAILED.code(), hidden.errorCode(), topic);
        assertEquals(List.of(), hidden.members());
        assertNull(hidden.topology());

        admin.deleteAcls(List.of(otherUserAcl.toFilter())).all().get(10, TimeUnit.SECONDS);
        assertEquals(ErrorCode.NONE.code(), describe(client).errorCode());
      }
    }
  }

  private static RawKafkaClient client(SingleBrokerTestCluster broker) throws Exception {
    String port = broker.bootstrap().split(":", 2)[1];
    return new RawKafkaClient(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(port)));
  }

  private static ErrorCode join(RawKafkaClient client) throws Exception {
    // Send FindCoordinator first, because it makes the broker create __consumer_offsets.
    client.sendAndReceive(
        FindCoordinator.Response.class,
        ApiKey.FIND_COORDINATOR,
        3,
        new FindCoordinator.Request("streams", (byte) 0, List.of()));
    return ErrorCode.forCode(
        client
            .sendAndReceive(
                StreamsGroupHeartbeat.Response.class,
                ApiKey.STREAMS_GROUP_HEARTBEAT,
                0,
                StreamsGroupRequestSamples.heartbeats().get(0))
            .errorCode());
  }

  private static StreamsGroupDescribe.Response.DescribedGroup describe(RawKafkaClient client)
      throws Exception {
    return client
        .sendAndReceive(
            StreamsGroupDescribe.Response.class,
            ApiKey.STREAMS_GROUP_DESCRIBE,
            0,
            StreamsGroupRequestSamples.describe().get(0))
        .groups()
        .get(0);
  }
}
