package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.zkclient.ZkClientSaslLoginLoader;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.ClientIdentity;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.message.Auth;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.GetData;
import io.castellan.zk.protocol.message.Sasl;
import io.castellan.zk.protocol.message.WhoAmI;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.RealmCallback;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests client authentication: the supported schemes, enforced authentication, and the handling of
 * failures.
 */
class ZkAuthenticationTest {
  private static final int SESSION_CLOSED_REQUIRE_SASL = -124;
  private static final int AUTH_FAILED = -115;
  private static final int NO_AUTH = -102;
  private static final String PROVIDER =
      "org.apache.zookeeper.server.auth.SASLAuthenticationProvider";

  @TempDir Path directory;

  @Test
  void digestMd5AuthenticatesUser() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory, saslConfig(Map.of()));
        RawZkClient client = connect(server)) {
      assertEquals(0, authenticate(client, "bob", "secret"));
      assertEquals(List.of("ip:127.0.0.1", "sasl:bob"), identities(client));

      Acl onlyBob = new Acl(31, new Id("sasl", "bob"));
      client.send(7, OpCode.CREATE, new Create.Request("/b", null, List.of(onlyBob), 0)::write);
      assertEquals(0, client.receive().header().err());
      try (RawZkClient unauthenticated = connect(server)) {
        unauthenticated.send(1, OpCode.GET_DATA, new GetData.Request("/b", false)::write);
        assertEquals(NO_AUTH, unauthenticated.receive().header().err());
      }
    }
  }

  @Test
  void configuredSuperUserGainsSuperSchemeIdentityAfterSaslLogin() throws Exception {
    Map<String, String> settings = saslConfig(Map.of("superUser.1", "bob"));
    try (TestZkServer server = TestZkServer.start(directory, settings);
        RawZkClient client = connect(server)) {
      assertEquals(0, authenticate(client, "bob", "secret"));
      assertEquals(List.of("ip:127.0.0.1", "sasl:bob", "super:"), identities(client));
    }
  }

  @Test
  void wrongPasswordReturnsAuthFailedAndClosesConnection() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory, saslConfig(Map.of()))) {
      for (String[] wrong : new String[][] {{"bob", "guess"}, {"nobody", "secret"}}) {
        try (RawZkClient client = connect(server)) {
          assertEquals(AUTH_FAILED, authenticate(client, wrong[0], wrong[1]));
          assertEquals(0, client.receiveAll().length);
        }
      }
    }
  }

  @Test
  void fipsModeDisablesDigestMd5() throws Exception {
    try (TestZkServer server =
            TestZkServer.start(directory, saslConfig(Map.of("fips-mode", "true")));
        RawZkClient client = connect(server)) {
      assertEquals(AUTH_FAILED, authenticate(client, "bob", "secret"));
    }
  }

  @Test
  void malformedSaslTokenFailsAuthentication() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory, saslConfig(Map.of()));
        RawZkClient client = connect(server)) {
      client.send(0, OpCode.SASL, new Sasl.Request(new byte[0])::write);
      assertEquals(0, client.receive().header().err());
      client.send(0, OpCode.SASL, new Sasl.Request(new byte[] {0, 1, 2, 3})::write);
      assertEquals(AUTH_FAILED, client.receive().header().err());
      assertEquals(0, client.receiveAll().length);
    }
  }

  @Test
  void allowSaslFailedClientsKeepsConnectionOpen() throws Exception {
    Map<String, String> settings = saslConfig(Map.of("allowSaslFailedClients", "true"));
    try (TestZkServer server = TestZkServer.start(directory, settings);
        RawZkClient client = connect(server)) {
      assertEquals(0, authenticate(client, "bob", "guess"));
      assertEquals(List.of("ip:127.0.0.1"), identities(client));
    }
  }

  @Test
  void saslRequestGetsNullTokenIfServerHasNoJaasConfig() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory);
        RawZkClient client = connect(server)) {
      client.send(0, OpCode.SASL, new Sasl.Request(new byte[0])::write);
      RawZkClient.Frame response = client.receive();
      assertEquals(0, response.header().err());
      assertNull(Sasl.Response.read(response.body()).token());
    }
  }

  @Test
  void enforcedAuthRejectsRequestsBeforeAuthentication() throws Exception {
    Map<String, String> settings =
        Map.of("enforce.auth.enabled", "true", "enforce.auth.schemes", "digest,sasl");
    Map<String, String> all = saslConfig(settings);
    try (TestZkServer server = TestZkServer.start(directory, all)) {
      for (OpCode op : List.of(OpCode.PING, OpCode.WHO_AM_I, OpCode.CLOSE_SESSION)) {
        try (RawZkClient client = connect(server)) {
          client.send(3, op, writer -> {});
          RawZkClient.Frame response = client.receive();
          assertEquals(SESSION_CLOSED_REQUIRE_SASL, response.header().err(), op::toString);
          assertEquals(0, response.header().zxid());
          assertEquals(0, client.receiveAll().length);
        }
      }
      try (RawZkClient client = connect(server)) {
        client.send(-4, OpCode.AUTH, new Auth.Request(0, "digest", bytes("u:p"))::write);
        assertEquals(0, client.receive().header().err());
        assertEquals(2, identities(client).size());
      }
      try (RawZkClient client = connect(server)) {
        assertEquals(0, authenticate(client, "bob", "secret"));
        assertEquals(2, identities(client).size());
      }
    }
  }

  @Test
  void requestPipelinedAfterFailedAuthIsNotExecuted() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory)) {
      try (RawZkClient client = connect(server)) {
        byte[] auth = frame(-4, OpCode.AUTH, new Auth.Request(0, "none", bytes("x"))::write);
        byte[] create =
            frame(1, OpCode.CREATE, new Create.Request("/after", null, Acl.OPEN, 0)::write);
        client.sendBytes(concat(auth, create));
        assertEquals(AUTH_FAILED, client.receive().header().err());
        assertEquals(0, client.receiveAll().length);
      }
      try (RawZkClient client = connect(server)) {
        client.send(1, OpCode.GET_DATA, new GetData.Request("/after", false)::write);
        assertEquals(-101, client.receive().header().err());
      }
    }
  }

  @Test
  void disabledSchemeIsRejectedInAclAndAuthRequest() throws Exception {
    Map<String, String> settings = Map.of("DigestAuthenticationProvider.enabled", "false");
    try (TestZkServer server = TestZkServer.start(directory, settings);
        RawZkClient client = connect(server)) {
      Acl digestAcl = new Acl(31, new Id("digest", "u:hash"));
      client.send(1, OpCode.CREATE, new Create.Request("/d", null, List.of(digestAcl), 0)::write);
      assertEquals(-114, client.receive().header().err());
      client.send(-4, OpCode.AUTH, new Auth.Request(0, "digest", bytes("u:p"))::write);
      assertEquals(AUTH_FAILED, client.receive().header().err());
      assertEquals(0, client.receiveAll().length);
    }
  }

  @Test
  void startupFailsIfConfiguredJaasSectionIsMissing() throws Exception {
    Map<String, String> settings = saslConfig(Map.of("sasl.serverconfig", "Other"));
    ConfigException error =
        assertThrows(ConfigException.class, () -> TestZkServer.start(directory, settings).close());
    String text = String.valueOf(error.getMessage());
    assertTrue(
        text.startsWith("zookeeper.sasl.serverconfig names the JAAS section Other, but "), text);
  }

  @Test
  void usersOfKafkaLoginModuleMayLogIn() throws Exception {
    Path jaas =
        Files.writeString(
            directory.resolve("plain.jaas"),
            "Server { org.apache.kafka.common.security.plain.PlainLoginModule required user_a=\"b\"; };");
    ZooCfg config =
        ZooCfg.of(
            Map.of("dataDir", directory.toString(), "clientPort", "1"),
            Map.of("java.security.auth.login.config", jaas.toString()),
            1);
    ZkSaslAuthenticator.Exchange server = ZkSaslAuthenticator.open(config.auth()).begin();
    SaslClientLogin.ClientExchange client =
        ZkClientSaslLoginLoader.digestMd5("a", "b").newExchange("localhost");

    byte[] challenge =
        Objects.requireNonNull(
            server.evaluateToken(client.evaluateChallenge(new byte[0]), "client").token());

    assertEquals(
        List.of(new Id("sasl", "a")),
        server.evaluateToken(client.evaluateChallenge(challenge), "client").authenticatedIds());
  }

  @Test
  void unsupportedLoginModuleIsReportedWithoutItsPassword() throws Exception {
    Path jaas = directory.resolve("other.jaas");
    Files.writeString(jaas, "Server { org.example.Own required password=\"hunter2\"; };");
    ConfigException error =
        assertThrows(
            ConfigException.class,
            () ->
                TestZkServer.start(
                        directory, Map.of("java.security.auth.login.config", jaas.toString()))
                    .close());
    String text = String.valueOf(error.getMessage());
    assertTrue(
        text.startsWith(
            "JAAS section Server[org.example.Own[password]] has no supported login module"),
        text);
    assertFalse(text.contains("hunter2"));
  }

  private Map<String, String> saslConfig(Map<String, String> overrides) throws IOException {
    Path jaas =
        Files.writeString(
            directory.resolve("server.jaas"),
            """
            Server {
              org.apache.zookeeper.server.auth.DigestLoginModule required
              user_bob="secret"
              user_super="admin";
            };
            """);
    Map<String, String> settings = new HashMap<>(overrides);
    settings.put("authProvider.sasl", PROVIDER);
    settings.put("java.security.auth.login.config", jaas.toString());
    return settings;
  }

  private static RawZkClient connect(TestZkServer server) throws IOException {
    RawZkClient client = server.rawClient();
    client.connect(0, new byte[16], 10_000);
    return client;
  }

  /** Runs a DIGEST-MD5 exchange and returns its final error code. */
  private static int authenticate(RawZkClient client, String user, String password)
      throws IOException {
    SaslClient sasl =
        javax.security.sasl.Sasl.createSaslClient(
            new String[] {"DIGEST-MD5"},
            user,
            "zookeeper",
            "zk-sasl-md5",
            Map.of(),
            callbacks -> handleCallbacks(callbacks, user, password));
    byte[] token = new byte[0];
    while (true) {
      client.send(0, OpCode.SASL, new Sasl.Request(token)::write);
      RawZkClient.Frame response = client.receive();
      assertEquals(0, response.header().zxid());
      byte[] challenge = Sasl.Response.read(response.body()).token();
      if (response.header().err() != 0 || challenge == null) {
        assertArrayEquals(null, challenge);
        return response.header().err();
      }
      byte[] next = evaluate(sasl, challenge);
      if (next == null || sasl.isComplete()) {
        return 0;
      }
      token = next;
    }
  }

  private static byte @Nullable [] evaluate(SaslClient sasl, byte[] challenge)
      throws SaslException {
    return sasl.evaluateChallenge(challenge);
  }

  private static void handleCallbacks(Callback[] callbacks, String user, String password) {
    for (Callback callback : callbacks) {
      if (callback instanceof NameCallback name) {
        name.setName(user);
      } else if (callback instanceof PasswordCallback passwordCallback) {
        passwordCallback.setPassword(password.toCharArray());
      } else if (callback instanceof RealmCallback realm) {
        realm.setText(realm.getDefaultText());
      }
    }
  }

  private static List<String> identities(RawZkClient client) throws IOException {
    client.send(9, OpCode.WHO_AM_I, writer -> {});
    RawZkClient.Frame response = client.receive();
    assertEquals(0, response.header().err());
    return WhoAmI.Response.read(response.body()).identities().stream()
        .map(ZkAuthenticationTest::text)
        .toList();
  }

  private static String text(ClientIdentity identity) {
    return identity.authScheme() + ":" + identity.user();
  }

  private static byte[] frame(
      int xid,
      OpCode op,
      java.util.function.Consumer<io.castellan.zk.protocol.jute.JuteWriter> body) {
    return RawZkClient.frameOf(writer -> {
      writer.writeInt(xid);
      writer.writeInt(op.code());
      body.accept(writer);
    });
  }

  private static byte[] concat(byte[] first, byte[] second) {
    byte[] both = java.util.Arrays.copyOf(first, first.length + second.length);
    System.arraycopy(second, 0, both, first.length, second.length);
    return both;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
