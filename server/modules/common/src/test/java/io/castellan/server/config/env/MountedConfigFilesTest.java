package io.castellan.server.config.env;

import static io.castellan.server.config.env.FakeContainer.assertHas;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that config files are read when they are mounted at the paths that other Kafka and
 * ZooKeeper Docker images use.
 */
class MountedConfigFilesTest {
  private final FakeContainer container;

  MountedConfigFilesTest(@TempDir Path root) {
    container = new FakeContainer(root);
  }

  @Test
  void ignoresServerPropertiesBundledInDockerImage() throws IOException {
    String image = "CASTELLAN_DATA_DIR=/var/lib/castellan";
    container.write("/opt/castellan/config/server.properties", "ssl.client.auth=required\n");
    assertNull(container.broker(image).get("ssl.client.auth"));

    container.mount("/opt/castellan/config");
    assertHas("ssl.client.auth=required", container.broker(image));
  }

  @Test
  void readsZooCfgMountedAtPathUsedByWurstmeisterDockerImage() throws IOException {
    container.write("/opt/zookeeper-3.4.13/conf/zoo.cfg", "sessionRequireClientSASLAuth=true\n");

    assertHas("sessionRequireClientSASLAuth=true", container.zooKeeper(""));
    assertNull(container.read("").broker());
  }

  @Test
  void rejectsMountedJavaEnvFileThatSetsSecurityOptions() throws IOException {
    String jaas = "SERVER_JVMFLAGS=-Djava.security.auth.login.config=/conf/jaas.conf\n";
    container.write("/conf/java.env", "JVMFLAGS=-Xmx1g\n#" + jaas);
    assertTrue(container.read("ZOO_MY_ID=1").warnings().get(0).contains("java.env: ignored"));

    container.write("/conf/java.env", "JVMFLAGS=-Xmx1g\n" + jaas);
    assertTrue(container.error("ZOO_MY_ID=1").contains("java.env has security options"));
  }
}
