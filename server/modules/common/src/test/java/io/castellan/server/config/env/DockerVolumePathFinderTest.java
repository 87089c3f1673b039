package io.castellan.server.config.env;

import static io.castellan.server.config.env.FakeContainer.assertHas;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DockerVolumePathFinderTest {
  private final FakeContainer container;

  DockerVolumePathFinderTest(@TempDir Path root) {
    container = new FakeContainer(root);
  }

  @ParameterizedTest
  @CsvSource({
    "/var/lib/kafka/data, /var/lib/kafka/data",
    "/var/lib/kafka, /var/lib/kafka/data",
    "/bitnami, /bitnami/kafka/data",
    "/bitnami/kafka, /bitnami/kafka/data",
    "/kafka, /kafka/kafka-logs-host",
    "/bitnami/kafka/config/certs, /default/kafka",
    "/var/lib, /default/kafka"
  })
  void newKafkaDataGoesToMountedVolume(String mountPoint, String logDir) throws IOException {
    container.mount("/", mountPoint);

    assertHas("log.dirs=" + container.path(logDir), container.broker("HOSTNAME=host"));
  }

  @ParameterizedTest
  @CsvSource({
    "/data /datalog, /data, /datalog",
    "/data, /data, /data",
    "/datalog, /datalog, /datalog",
    "/var/lib/zookeeper, /var/lib/zookeeper/data, /var/lib/zookeeper/log",
    "/bitnami/zookeeper, /bitnami/zookeeper/data, /bitnami/zookeeper/data",
    "/opt/zookeeper-3.4.13/data, /opt/zookeeper-3.4.13/data, /opt/zookeeper-3.4.13/data",
    "/database, /default/zookeeper, /default/zookeeper"
  })
  void newZooKeeperDataGoesToMountedVolumes(String mountPoints, String dataDir, String dataLogDir)
      throws IOException {
    container.mount(mountPoints.split(" ", -1));

    Map<String, String> config = container.zooKeeper("ZOO_MY_ID=1");

    assertEquals(container.path(dataDir).toString(), config.get("dataDir"));
    assertEquals(
        container.path(dataLogDir).toString(),
        config.getOrDefault("dataLogDir", config.get("dataDir")));
  }

  @Test
  void prefersExistingKafkaDataDirectoryOverEmptyDockerVolume() throws IOException {
    container.mount("/var/lib/kafka/data", "/bitnami");
    container.write("/default/kafka/meta.properties", "");
    assertHas("log.dirs=" + container.path("/default/kafka"), container.broker(""));

    container.write("/bitnami/kafka/data/meta.properties", "");
    assertTrue(
        container.error("").startsWith("KAFKA_LOG_DIRS is not set, and several directories"));
  }

  @Test
  void findsWurstmeisterLogDirByBrokerIdAfterHostNameChanges() throws IOException {
    container.mount("/kafka");
    container.write("/kafka/kafka-logs-old1/meta.properties", "broker.id=1");
    container.write("/kafka/kafka-logs-old2/meta.properties", "broker.id=2");

    assertHas(
        "log.dirs=" + container.path("/kafka/kafka-logs-old2"),
        container.broker("HOSTNAME=new\nKAFKA_BROKER_ID=2"));
    assertHas(
        "log.dirs=" + container.path("/kafka/kafka-logs-new"),
        container.broker("HOSTNAME=new\nKAFKA_BROKER_ID=3"));
  }

  @Test
  void existingTransactionLogStaysInDataDirAfterDatalogVolumeIsMounted() throws IOException {
    container.mount("/data", "/datalog");
    container.write("/data/version-2/log.1", "");

    assertNull(container.zooKeeper("ZOO_MY_ID=1").get("dataLogDir"));
  }

  @Test
  void snapshotsWithoutTransactionLogCauseWarning() throws IOException {
    container.mount("/data");
    container.write("/data/version-2/snapshot.0", "");

    assertTrue(container.read("ZOO_MY_ID=1").warnings().get(0).contains("no transaction log"));
  }

  @Test
  void doesNotUseMountedVolumeThatHoldsUnrelatedFiles() throws IOException {
    container.mount("/data");
    container.write("/data/photos/a.jpg", "");

    assertHas("dataDir=" + container.path("/default/zookeeper"), container.zooKeeper(""));
  }

  @Test
  void customDataDirVariableTakesPrecedenceOverMountedVolume() throws IOException {
    container.mount("/var/lib/kafka/data");

    assertHas("log.dirs=/chosen/kafka", container.broker("CASTELLAN_DATA_DIR=/chosen"));
    assertHas(
        "log.dirs=" + container.path("/var/lib/kafka/data"),
        container.broker("CASTELLAN_DATA_DIR=/var/lib/castellan"));
  }

  @Test
  void embeddedZooKeeperStoresItsDataOnMountedKafkaVolume() throws IOException {
    String image = "CASTELLAN_DATA_DIR=/var/lib/castellan\n";
    assertHas("dataDir=/var/lib/castellan/zookeeper", container.zooKeeper(image));

    container.mount("/var/lib/kafka/data");
    String nested = "dataDir=" + container.path("/var/lib/kafka/data/castellan-zookeeper");
    assertHas(nested, container.zooKeeper(image));

    container.write("/var/lib/kafka/data/meta.properties", "");
    container.write("/var/lib/kafka/data/castellan-zookeeper/version-2/log.1", "");
    assertHas(nested, container.zooKeeper(image));
    assertHas(nested, container.zooKeeper(image + "ZOO_MY_ID=1\nKAFKA_BROKER_ID=1"));
  }

  @Test
  void embeddedZooKeeperDoesNotStoreDataInExistingKafkaLogDir() throws IOException {
    container.mount("/var/lib/kafka/data");
    container.write("/var/lib/kafka/data/meta.properties", "");

    assertHas(
        "dataDir=/var/lib/castellan/zookeeper",
        container.zooKeeper("CASTELLAN_DATA_DIR=/var/lib/castellan"));
  }

  @ParameterizedTest
  @CsvSource({"/data, .gitkeep", "/data /datalog, README"})
  void usesZooKeeperVolumeThatContainsOnlyGitkeepOrReadme(String mountPoints, String file)
      throws IOException {
    container.mount(mountPoints.split(" ", -1));
    container.write("/data/" + file, "");

    assertHas("dataDir=" + container.path("/data"), container.zooKeeper("ZOO_MY_ID=1"));
  }
}
