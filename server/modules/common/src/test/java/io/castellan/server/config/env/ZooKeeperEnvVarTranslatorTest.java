package io.castellan.server.config.env;

import static io.castellan.server.config.env.FakeContainer.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ZooKeeperEnvVarTranslatorTest {
  private final FakeContainer container;

  ZooKeeperEnvVarTranslatorTest(@TempDir Path root) {
    container = new FakeContainer(root);
  }

  @Test
  void officialImageVariablesBecomeZooCfgKeys() {
    Map<String, String> config =
        container.zooKeeper(
            """
            ZOO_MY_ID=2
            ZOO_SERVERS=server.1=zoo1:2888:3888;2181 server.2=0.0.0.0:2888:3888;2182
            ZOO_TICK_TIME=3000
            ZOO_AUTOPURGE_PURGEINTERVAL=1
            ZOO_4LW_COMMANDS_WHITELIST=*
            ZOO_ADMINSERVER_ENABLED=false
            ZOO_CFG_EXTRA=tickTime=1000 maxCnxns=9
            """);

    assertHas(
        """
        server.2=0.0.0.0:2888:3888;2182
        tickTime=1000
        maxCnxns=9
        autopurge.purgeInterval=1
        4lw.commands.whitelist=*
        admin.enableServer=false
        """,
        config);
    assertNull(config.get("clientPort"), "the server line has the port");
  }

  @Test
  void confluentSecureClientPortDisablesDefaultPlaintextPort() {
    Map<String, String> config =
        container.zooKeeper(
            """
            ZOOKEEPER_SERVER_ID=1
            ZOOKEEPER_SERVERS=zk1:2888:3888;zk2:2888:3888
            ZOOKEEPER_SECURE_CLIENT_PORT=2182
            ZOOKEEPER_SSL_KEYSTORE_LOCATION=/k.jks
            ZOOKEEPER_AUTH_PROVIDER_X509=Provider
            """);

    assertHas(
        "server.2=zk2:2888:3888\nssl.keyStore.location=/k.jks\nauthProvider.x509=Provider", config);
    assertNull(config.get("clientPort"));
  }

  @Test
  void bitnamiVariablesBecomeZooCfgKeys() {
    assertHas(
        """
        server.5=zk1:2888:3888
        server.9=zk2:2888:3888:observer
        clientPort=2281
        quorumListenOnAllIPs=true
        sessionRequireClientSASLAuth=true
        secureClientPort=3181
        ssl.clientAuth=need
        ssl.keyStore.location=/k.jks
        localSessionsEnabled=true
        """,
        container.zooKeeper(
            """
            ZOO_SERVER_ID=5
            ZOO_SERVERS=zk1:2888:3888::5,zk2:2888:3888:observer::9
            ZOO_PORT_NUMBER=2281
            ZOO_LISTEN_ALLIPS_ENABLED=yes
            ZOO_ENABLE_AUTH=yes
            ZOO_SERVER_USERS=kafka
            ZOO_SERVER_PASSWORDS=secret
            ZOO_TLS_CLIENT_ENABLE=true
            ZOO_TLS_CLIENT_KEYSTORE_FILE=/k.jks
            ZOO_CFG_LOCALSESSIONSENABLED=true
            """));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "zk-0 | zk-0.zk,zk-1.zk,zk-2.zk | 1",
        "zk-2.zk.default.svc | zk-0.zk,zk-1.zk,zk-2.zk | 3",
        "zk-1 | zk-1,zk-2,zk-3 | 1",
        "zk-1 | 10.0.0.1,10.0.0.2,10.0.0.3 | 2",
        "zk-1 | server.0=a:1:2 server.1=b:1:2 | 1",
        "3 | a,b,c | 3"
      })
  void generatedMyIdFileMatchesEntryInZooServers(String id, String servers, long expected) {
    ServerConfigFromEnvVars config = container.read("ZOO_MY_ID=" + id + "\nZOO_SERVERS=" + servers);

    assertEquals(expected, config.myId());
    assertEquals(
        Map.of(container.path("/default/zookeeper/myid"), expected + "\n"), config.setup().files());
  }

  @Test
  void rejectsZooMyIdVariableThatConflictsWithExistingMyidFile() throws IOException {
    container.write("/default/zookeeper/myid", "2\n");

    ServerConfigFromEnvVars config = container.read("ZOO_SERVERS=a,b,c");

    assertEquals(2, config.myId());
    assertEquals(Map.of(), config.setup().files());
    String error = container.error("ZOO_SERVERS=a,b,c\nZOO_MY_ID=3");
    assertTrue(error.matches("ZOO_MY_ID is 3, .* belongs to server 2\\..*"), error);
  }

  @Test
  void defaultFourLetterWordWhitelistDoesNotOverrideSystemProperty() {
    ServerConfigFromEnvVars config =
        ServerConfigFromEnvVars.read(
            Map.of("ZOOKEEPER_CLIENT_PORT", "2181"),
            List.of(),
            Map.of("zookeeper.4lw.commands.whitelist", "*"),
            container.root());

    assertFalse(Objects.requireNonNull(config.zooKeeper()).has("4lw.commands.whitelist"));
  }
}
