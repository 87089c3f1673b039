package io.castellan.server.startup;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.env.FakeContainer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VolumeCheckTest {
  private static final String POD = "/var/lib/kubelet/pods/7/volumes/kubernetes.io~";
  private static final String ANONYMOUS = "/var/lib/docker/volumes/ID/_data";
  private static final ServerConfig NOTHING = new ServerConfig(null, null, null, List.of());

  private final FakeContainer container;
  private final Path marker;
  private final Path table;

  VolumeCheckTest(@TempDir Path root) throws IOException {
    container = new FakeContainer(root);
    marker = container.write("/opt/castellan/docker/castellan-entrypoint", "");
    table = container.write("/proc/self/mountinfo", "1 0 0:1 / / rw - overlay overlay rw\n");
  }

  @ParameterizedTest
  @CsvSource({
    ANONYMOUS + ", ext4",
    "/ann/.local/share/containers/storage/volumes/ID/_data, btrfs",
    "/io.containerd.grpc.v1.cri/containers/ID/volumes/ID, xfs",
    "/containers/storage/overlay-containers/ID/userdata/mounts/ID, tmpfs"
  })
  void namesTheClaimBesideTheImagesAnonymousVolume(String source, String type) throws IOException {
    mount(source, "/image", "rw", type);
    container.mount("/claim");

    assertEquals(
        List.of(
            "Kafka's data in /image/kafka is on no persistent volume, but on an anonymous volume, and will be lost when the container is replaced. The volume at /claim is not used. To use /claim, set log.dirs=/claim/kafka and move any existing data there"),
        warnings(broker("/image/kafka")));
    assertEquals(List.of(), warnings(broker("/claim/kafka")));
  }

  @ParameterizedTest
  @CsvSource({
    "/var/lib/docker/volumes/castellan_data/_data, ext4",
    "/, ext4",
    "/a-sub-path, nfs4",
    POD + "empty-dir/data, ext4",
    "/, tmpfs"
  })
  void acceptsWhatWasMountedForTheData(String source, String type) throws IOException {
    mount(source, "/image", "rw", type);

    assertEquals(List.of(), warnings(broker("/image/kafka")));
  }

  @Test
  void saysNothingOutsideTheImage() throws IOException {
    assertWarns(broker("/image/kafka"), "on the container's own file system");

    Files.delete(marker);
    assertEquals(List.of(), warnings(broker("/image/kafka")));
  }

  @Test
  void temporaryMountCountsIfItIsScratchSpaceOrAClaimIsUnused() throws IOException {
    mount("/", "/tmp", "rw", "tmpfs");
    assertWarns(broker("/tmp/volume-check"), "on a tmpfs");

    mount(POD + "empty-dir/data/sub-path", "/image", "rw", "ext4");
    container.mount("/claim");
    assertWarns(broker("/image/kafka"), "on an emptyDir");
  }

  @Test
  void suggestsNoMountThatIsForSomethingElse() throws IOException {
    mount(POD + "configmap/a", "/a", "ro", "ext4");
    mount("/", "/b", "ro", "tmpfs");
    mount(POD + "empty-dir/c", "/c", "rw", "ext4");
    mount(ANONYMOUS, "/image", "rw", "ext4");
    container.mount("/etc/kafka/x", "/mnt/kafka-certs", "/sys/fs/cgroup", "/file");
    Files.delete(container.path("/file"));
    container.write("/file", "");

    assertWarns(broker("/image/kafka"), "PersistentVolumeClaim at /image");
  }

  @Test
  void explainsThatTheImagesVolumeCoversAClaimOnItsParent() throws IOException {
    container.mount("/parent");
    assertEquals(List.of(), warnings(broker("/parent/kafka/logs")));

    mount(ANONYMOUS, "/parent/kafka", "rw", "ext4");
    assertWarns(
        broker("/parent/kafka/logs"),
        "/parent/kafka covers that part of /parent. To use /parent, set log.dirs=/parent/kafka-data ");
  }

  @Test
  void followsLinksAndFindsDataOnTheUnusedVolume() throws IOException {
    container.mount("/claim");
    container.write("/claim/meta.properties", "");
    Files.createSymbolicLink(container.path("/link"), Path.of("claim"));

    assertEquals(List.of(), warnings(broker("/link/new")));
    assertWarns(broker("/claimed"), "set log.dirs=/claim but copy nothing over the data");
  }

  @Test
  void ignoresAMountThatJavaCannotName() throws IOException {
    Files.writeString(table, "2 1 8:1 / /a\\000 rw - ext4 none rw\n", APPEND);

    assertWarns(broker("/image/kafka"), "PersistentVolumeClaim at /image/kafka");
  }

  @Test
  void checksEveryKindOfDirectory() throws IOException {
    container.mount("/one", "/two");
    assertWarns(broker("/one,/typo"), "replace /typo with /two/kafka2 in log.dirs");
    assertWarns(
        kafka(
            """
            process.roles=controller
            node.id=1
            listeners=CONTROLLER://localhost:9093
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@localhost:9093
            metadata.log.dir=/typo
            """),
        "The volumes at /one, /two are not used. To use /one, set metadata.log.dir=/one/metadata ");
    ZooCfg zooKeeper =
        ZooCfg.of(Map.of("clientPort", "2181", "dataDir", "/a", "dataLogDir", "/b"), Map.of(), 1);
    assertWarns(
        new ServerConfig(zooKeeper, null, null, List.of()),
        "dataDir=/one/zookeeper ",
        "dataLogDir=/one/txnlog ");
    AmqpConfig amqp = AmqpConfig.of(Map.of(), container.path("/amqp"));
    assertWarns(NOTHING.withAmqp(amqp), "RABBITMQ_MNESIA_BASE=/one/mnesia ");
    assertWarns(broker("/a,/b").withAmqp(amqp), "and AMQP's data in /a", "Kafka's data in /b");
  }

  /** A second variable for the same key would stop the server from starting. */
  @ParameterizedTest
  @CsvSource({"CASTELLAN_DATA_DIR, KAFKA_LOG_DIRS", "KAFKA_CFG_LOG_DIRS, KAFKA_CFG_LOG_DIRS"})
  void advisesTheVariableThatIsInUse(String given, String advised) throws IOException {
    container.mount("/claim");
    Map<String, String> variables = Map.of(given, container.path("/other").toString());
    var loader =
        new EnvVarConfigLoader(
            List.of(), variables, container.systemProperties(), container.root());

    assertContain(
        VolumeCheck.warnings(loader.config(), loader, variables, container.root()),
        "set " + advised + "=/claim/kafka ",
        "set ZOO_DATA_DIR=/claim/zookeeper ");
  }

  private void mount(String source, String point, String mode, String type) throws IOException {
    Files.createDirectories(container.path(point));
    Files.writeString(
        table,
        "2 1 8:1 %s %s %s,relatime shared:1 - %s none rw\n"
            .formatted(source.replace("ID", "0a".repeat(32)), point, mode, type),
        APPEND);
  }

  private static ServerConfig broker(String logDirs) {
    return kafka("zookeeper.connect=localhost:2181\nlog.dirs=" + logDirs);
  }

  private static ServerConfig kafka(String lines) {
    return NOTHING.withKafka(ServerPropertiesParser.of(FakeContainer.variables(lines)), Map.of());
  }

  private List<String> warnings(ServerConfig config) {
    return VolumeCheck.warnings(config, null, Map.of(), container.root());
  }

  private void assertWarns(ServerConfig config, String... parts) {
    assertContain(warnings(config), parts);
  }

  /** Asserts that there is one warning for each part. */
  private static void assertContain(List<String> warnings, String... parts) {
    assertEquals(parts.length, warnings.size(), warnings::toString);
    for (int i = 0; i < parts.length; i++) {
      assertTrue(warnings.get(i).contains(parts[i]), warnings.get(i));
    }
  }
}
