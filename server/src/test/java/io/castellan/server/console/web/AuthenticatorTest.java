package io.castellan.server.console.web;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.server.config.ConsoleKafkaConnectionConfig;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.console.WebConsoleTestClient;
import io.castellan.server.console.WebConsoleTestNode;
import io.castellan.server.console.client.KafkaClientFactory;
import io.castellan.server.failure.OperationException;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.net.NettyTransport;
import io.castellan.testing.Await;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class AuthenticatorTest {
  private final ManualClock clock = new ManualClock();

  @Test
  void authorizationHeaderStopsWorkingAfterThePasswordHasChanged(@TempDir Path directory)
      throws Exception {
    String header =
        "Basic " + Base64.getEncoder().encodeToString("carol:old".getBytes(StandardCharsets.UTF_8));
    try (WebConsoleTestNode node = WebConsoleTestNode.secured(directory, Map.of());
        NettyTransport transport = NettyTransport.open("console-test", 1);
        Authenticator authenticator = authenticator(node, transport)) {
      setPassword(node, "old");
      UserSession session = authenticator.fromAuthorizationHeader(header, "client");
      clock.advanceMs(Authenticator.REAUTHENTICATION_INTERVAL_MS);
      assertSame(session, authenticator.fromAuthorizationHeader(header, "client"));

      setPassword(node, "new");
      clock.advanceMs(Authenticator.REAUTHENTICATION_INTERVAL_MS);

      OperationException refusal =
          assertThrows(
              OperationException.class,
              () -> authenticator.fromAuthorizationHeader(header, "client"));
      assertEquals(401, HttpFailure.statusOf(refusal));
    }
  }

  private Authenticator authenticator(WebConsoleTestNode node, NettyTransport transport)
      throws Exception {
    List<HostPort> servers = List.of(HostPort.parse("bootstrap", node.bootstrapServers(), 0));
    ConsoleKafkaConnectionConfig access =
        new ConsoleKafkaConnectionConfig(
            null, servers, KafkaClientSecurityConfig.NONE, List.of("SCRAM-SHA-256"), null, true);
    return new Authenticator(access, null, new KafkaClientFactory(transport, () -> servers), clock);
  }

  private static void setPassword(WebConsoleTestNode node, String password) throws Exception {
    try (Admin admin = node.admin()) {
      ScramCredentialInfo info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
      admin
          .alterUserScramCredentials(
              List.of(new UserScramCredentialUpsertion("carol", info, password)))
          .all()
          .get();
    }
    // Wait until the new password works. The broker acknowledges the change shortly before it loads
    // the new credential.
    WebConsoleTestClient carol = node.client().withBasicAuth("carol", password);
    Await.strictly(() -> carol.get("/api/v1/topics").status() != 401);
  }
}
