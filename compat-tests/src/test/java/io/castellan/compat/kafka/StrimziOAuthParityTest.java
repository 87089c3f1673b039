package io.castellan.compat.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.Recordings;
import io.castellan.compat.harness.TestServer;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.CreateDelegationTokenResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Presents the same credentials to Castellan and to Apache Kafka with Strimzi's plug-ins, and
 * compares who is admitted, and as which principal. The node logs in to its own controller listener
 * with Strimzi's login handler.
 */
@ExtendWith(ProcessLeakCheck.class)
class StrimziOAuthParityTest {
  private static final String STRIMZI = "io.strimzi.kafka.oauth.";
  private static final String APACHE = "org.apache.kafka.common.security.";

  /** Each listener's options, without {@code oauth.}. {@code ~} is the authorization server. */
  private static final String LISTENERS =
      """
      CONTROLLER | jwks.endpoint.uri=~/jwks | token.endpoint.uri=~/token | client.id=broker \
      | client.secret=secret
      DEFAULTS | jwks.endpoint.uri=~/jwks | token.endpoint.uri=~/token
      NAMES | jwks.endpoint.uri=~/jwks | check.audience=true | client.id=kafka \
      | username.claim=preferred_username | username.prefix=user- \
      | fallback.username.claim=client_id | fallback.username.prefix=client-
      KUBERNETES | jwks.endpoint.uri=~/private-jwks | server.bearer.token=pod-token \
      | check.access.token.type=false | jwks.ignore.key.use=true | include.accept.header=false \
      | username.claim=['kubernetes.io'].serviceaccount.name \
      | custom.claim.check=@.aud anyof ['kafka']
      ROLES | jwks.endpoint.uri=~/jwks | custom.claim.check='reader' in @.roles && @.level >= 2
      NEGATED | jwks.endpoint.uri=~/jwks \
      | custom.claim.check=@.roles noneof ['banned'] && !@.nbf && @.preferred_username != 'x'
      PATTERN | jwks.endpoint.uri=~/jwks \
      | custom.claim.check=@.sub =~ /no-.*/ || (@.level == 3 && @.aud contains 'rest')
      INTROSPECTED | introspection.endpoint.uri=~/introspect | client.id=kafka \
      | client.secret=secret | valid.token.type=Bearer | check.audience=true \
      | token.endpoint.uri=~/token | custom.claim.check=@.level
      USERINFO | introspection.endpoint.uri=~/introspect | client.id=kafka | client.secret=secret \
      | userinfo.endpoint.uri=~/userinfo | username.claim=preferred_username \
      | token.endpoint.uri=~/token
      USERID | introspection.endpoint.uri=~/introspect | client.id=kafka | client.secret=secret \
      | userinfo.endpoint.uri=~/userinfo
      REFUSED | introspection.endpoint.uri=~/introspect | client.id=kafka | client.secret=stale
      """;

  @TempDir Path dir;

  @Test
  void sameClientsAreAdmittedAsTheSamePrincipals() throws Exception {
    try (MockAuthorizationServer provider = new MockAuthorizationServer()) {
      Recordings.assertMatch(
          "kafka/strimzi-oauth-0.18.1",
          "> ",
          () -> run(provider, false),
          () -> run(provider, true));
    }
  }

  private String run(MockAuthorizationServer provider, boolean castellan) throws Exception {
    Path home = Files.createDirectory(dir.resolve(castellan ? "castellan" : "apache"));
    KafkaCluster cluster =
        KafkaCluster.kraft(home, KafkaCluster.Voters.STATIC, KafkaCluster.LIGHTWEIGHT_CONFIG)
            .add(KafkaCluster.Roles.COMBINED, 1);
    Map<String, Integer> ports = configure(cluster, provider.url());
    cluster.format(KafkaServer.CASTELLAN);
    Path properties = cluster.writeConfig(1);
    ReadinessProbe ready = ReadinessProbe.kafka(cluster.port(1));
    StringBuilder transcript = new StringBuilder();
    try (TestServer server =
        castellan
            ? KafkaServer.CASTELLAN.start(properties, ready, JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)
            : ApacheServerLauncher.kafkaWithPlugin(
                ApacheRelease.KAFKA_4_4_0, ApacheRelease.STRIMZI_OAUTH_0_18_1, properties, ready)) {
      for (var listener : ports.entrySet()) {
        transcript.append("> ").append(listener.getKey()).append('\n');
        logInAll(provider, listener.getValue(), transcript);
      }
      if (castellan) {
        assertSecondTokenEndsALogin(requireNonNull(ports.get("USERINFO")));
        String log = server.output();
        assertTrue(log.contains("SASL authentication failed"), log);
        provider.tokens.values().forEach(token -> assertFalse(log.contains(token), log));
        assertFalse(log.contains("stale") || log.contains("pod-token"), log);
      } else {
        server.kill();
      }
    }
    for (String line :
        List.of(
            "alice: bearer user-ann until expiry",
            "alice: bearer pod until expiry",
            "forged: bearer refused",
            "opaque: bearer alice until expiry, secret alice,")) {
      assertTrue(transcript.indexOf(line) >= 0, () -> line + " in\n" + transcript);
    }
    return transcript.toString();
  }

  private static Map<String, Integer> configure(KafkaCluster cluster, String url) {
    Map<String, Integer> ports = new TreeMap<>();
    StringBuilder protocols = new StringBuilder("PLAINTEXT:PLAINTEXT");
    for (String line : LISTENERS.lines().toList()) {
      List<String> fields = List.of(line.replace("=~/", "=" + url + "/").split(" \\| ", -1));
      String name = fields.get(0);
      StringBuilder jaas =
          new StringBuilder(
              "LoginModule required unsecuredLoginStringClaim_sub=\"unused\" oauth.scope=\"kafka\""
                  + " oauth.valid.issuer.uri=\"https://idp.test\"");
      for (String option : fields.subList(1, fields.size())) {
        jaas.append(" oauth.").append(option.replaceFirst("=", "=\"")).append('"');
      }
      protocols.append(',').append(name).append(":SASL_PLAINTEXT");
      if (!name.equals("CONTROLLER")) {
        ports.put(name, cluster.addListener(1, name));
      }
      cluster.configure(
          1,
          """
          %1$soauthbearer.sasl.jaas.config=%2$soauthbearer.OAuthBearer%4$s;
          %1$splain.sasl.jaas.config=%2$splain.Plain%4$s;
          %1$soauthbearer.sasl.server.callback.handler.class=%3$sserver.JaasServerOauthValidatorCallbackHandler
          %1$splain.sasl.server.callback.handler.class=%3$sserver.plain.JaasServerOauthOverPlainValidatorCallbackHandler\
          """
              .formatted(
                  "listener.name." + name.toLowerCase(Locale.ROOT) + ".", APACHE, STRIMZI, jaas));
    }
    cluster.configure(
        1,
        "listener.security.protocol.map=" + protocols,
        "sasl.enabled.mechanisms=OAUTHBEARER,PLAIN",
        "sasl.mechanism.controller.protocol=OAUTHBEARER",
        "listener.name.controller.oauthbearer.sasl.login.callback.handler.class="
            + STRIMZI
            + "client.JaasClientOauthLoginCallbackHandler",
        "principal.builder.class=" + STRIMZI + "server.OAuthKafkaPrincipalBuilder",
        "listener.name.userinfo.principal.builder.class="
            + APACHE
            + "authenticator.DefaultKafkaPrincipalBuilder",
        "connection.failed.authentication.delay.ms=0",
        "delegation.token.secret.key=key");
    return ports;
  }

  private static void logInAll(MockAuthorizationServer provider, int port, StringBuilder out)
      throws IOException {
    for (var client : provider.tokens.entrySet()) {
      String id = client.getKey();
      out.append(id + ": bearer " + logIn(port, "OAUTHBEARER", bearer("", client.getValue()), 1));
      out.append(", secret " + logIn(port, "PLAIN", plain(id, "secret"), 1) + ",\n");
    }
    String token = requireNonNull(provider.tokens.get("alice"));
    for (String user : List.of("alice", "user-ann", "mallory")) {
      for (int handshake = 0; handshake <= 1; handshake++) {
        out.append("%s with alice's token, handshake %d: ".formatted(user, handshake));
        out.append(
            logIn(port, "OAUTHBEARER", bearer("a=" + user.replace("-", ""), token), handshake));
        out.append(", " + logIn(port, "PLAIN", plain(user, token), handshake));
        out.append(", " + logIn(port, "PLAIN", plain(user, "$accessToken:" + token), handshake));
        out.append('\n');
      }
    }
    out.append("wrong secret: " + logIn(port, "PLAIN", plain("alice", "guess"), 1) + "\n");
    out.append("no token: " + logIn(port, "OAUTHBEARER", bearer("", "a.b.c"), 1) + "\n");
  }

  /** Otherwise the second message's user name could get the first one's verdict. */
  private static void assertSecondTokenEndsALogin(int port) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(60_000);
      call(socket, new SaslHandshakeRequestData().setMechanism("PLAIN"), 0);
      ByteBuffer both = ByteBuffer.allocate(100);
      for (String message : List.of(plain("alice", "secret"), plain("admin", "guess"))) {
        both.putInt(message.length()).put(message.getBytes(UTF_8));
      }
      socket.getOutputStream().write(both.array(), 0, both.position());
      assertEquals(Integer.BYTES, socket.getInputStream().readAllBytes().length);
    }
  }

  private static String bearer(String authorizationId, String token) {
    return "n," + authorizationId + ",\u0001auth=Bearer " + token + "\u0001\u0001";
  }

  private static String plain(String user, String password) {
    return "\0" + user + "\0" + password;
  }

  /** Returns the principal, which the controller reports as the owner of a delegation token. */
  private static String logIn(int port, String mechanism, String message, int handshakeVersion)
      throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(60_000);
      call(socket, new SaslHandshakeRequestData().setMechanism(mechanism), handshakeVersion);
      String session = "";
      if (handshakeVersion == 0) {
        exchange(socket, ByteBuffer.wrap(message.getBytes(UTF_8)));
      } else {
        var request = new SaslAuthenticateRequestData().setAuthBytes(message.getBytes(UTF_8));
        var response = (SaslAuthenticateResponseData) call(socket, request, 1);
        if (response.errorCode() != 0) {
          return "refused (" + response.errorCode() + ")";
        }
        session = response.sessionLifetimeMs() > 0 ? " until expiry" : "";
      }
      var request = new CreateDelegationTokenRequestData().setMaxLifetimeMs(-1);
      return ((CreateDelegationTokenResponseData) call(socket, request, 2)).principalName()
          + session;
    } catch (EOFException e) {
      return "closed";
    }
  }

  private static ApiMessage call(Socket socket, ApiMessage request, int version)
      throws IOException {
    RequestHeader header =
        new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "t", 1);
    ByteBuffer frame =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
    return AbstractResponse.parseResponse(exchange(socket, frame), header).data();
  }

  private static ByteBuffer exchange(Socket socket, ByteBuffer frame) throws IOException {
    int size = frame.remaining();
    socket
        .getOutputStream()
        .write(ByteBuffer.allocate(Integer.BYTES + size).putInt(size).put(frame).array());
    DataInputStream in = new DataInputStream(socket.getInputStream());
    byte[] response = new byte[in.readInt()];
    in.readFully(response);
    return ByteBuffer.wrap(response);
  }
}
