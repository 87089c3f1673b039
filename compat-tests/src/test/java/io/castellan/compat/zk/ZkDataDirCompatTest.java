package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ZnodeTestDataWriter;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that a data directory moves between Apache ZooKeeper and Castellan in both directions with
 * identical trees and stats.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkDataDirCompatTest {
  private static final int ZNODES = 1_000;

  private final int port = FreePorts.free();

  /** The combined output of all servers in a test. */
  private final StringBuilder output = new StringBuilder();

  /**
   * An Apache ZooKeeper release and the zoo.cfg lines that select the snapshot format (compression
   * and trailing fields). Apache ZooKeeper and Castellan both use these lines.
   */
  record SnapshotVariant(ApacheRelease release, List<String> lines) {
    private static SnapshotVariant of(ApacheRelease release, String... lines) {
      List<String> all = new ArrayList<>(List.of("snapCount=500"));
      all.addAll(List.of(lines));
      if (!release.isAtLeast(3, 5)) {
        // ZooKeeper 3.4 writes no snapshot at startup, so its data directory may hold only a
        // transaction log
        all.add("snapshot.trust.empty=true");
      }
      return new SnapshotVariant(release, all);
    }

    /**
     * If the release under test is ZooKeeper 3.4, removes {@code /zookeeper} and {@code
     * /zookeeper/config} from a tree dump. Later releases change or add those znodes at startup.
     */
    private String withoutVersionSpecificNodes(String tree) {
      return release.isAtLeast(3, 5)
          ? tree
          : tree.lines()
              .filter(line -> !line.matches("/zookeeper(/config)? .*"))
              .collect(Collectors.joining("\n"));
    }
  }

  static List<SnapshotVariant> forms() {
    if (!CompatibilityMatrix.isFull()) {
      return List.of(SnapshotVariant.of(ApacheRelease.ZOOKEEPER_3_6_3));
    }
    List<SnapshotVariant> forms = new ArrayList<>();
    for (ApacheRelease release : ApacheRelease.zookeeper()) {
      forms.add(SnapshotVariant.of(release));
      if (release.isAtLeast(3, 6)) {
        forms.add(SnapshotVariant.of(release, "snapshot.compression.method=gz"));
        forms.add(SnapshotVariant.of(release, "snapshot.compression.method=snappy"));
        forms.add(SnapshotVariant.of(release, "digest.enabled=false"));
      }
      if (release.isAtLeast(3, 9)) {
        forms.add(SnapshotVariant.of(release, "serializeLastProcessedZxid.enabled=false"));
        forms.add(
            SnapshotVariant.of(
                release,
                "digest.enabled=false",
                "serializeLastProcessedZxid.enabled=false",
                "snapshot.compression.method=snappy"));
      }
    }
    return forms;
  }

  @ParameterizedTest
  @MethodSource("forms")
  void dataDirRoundTripsBetweenApacheAndCastellan(SnapshotVariant variant, @TempDir Path directory)
      throws Exception {
    String[] lines = variant.lines().toArray(new String[0]);
    Supplier<TestServer> apache =
        () -> ApacheServerLauncher.zooKeeper(variant.release(), directory, port, lines);
    Supplier<TestServer> castellan = () -> CastellanLauncher.zooKeeper(directory, port, lines);

    String written = fillAndList(apache, "/first", ZNODES);
    assertEquals(
        variant.withoutVersionSpecificNodes(written),
        variant.withoutVersionSpecificNodes(list(castellan)));
    String changed = fillAndList(castellan, "/second", ZNODES);
    assertEquals(
        variant.withoutVersionSpecificNodes(changed),
        variant.withoutVersionSpecificNodes(list(apache)));
    String changedAgain = fillAndList(apache, "/third", ZNODES / 10);
    assertEquals(
        variant.withoutVersionSpecificNodes(changedAgain),
        variant.withoutVersionSpecificNodes(list(castellan)));
    assertTrue(changedAgain.lines().count() > 2.1 * ZNODES);
    assertEquals(
        List.of(),
        output.toString().lines().filter(ZkDataDirCompatTest::reportsDigestMismatch).toList());
  }

  /** Matches the digest mismatch log lines of Castellan and Apache ZooKeeper. */
  private static boolean reportsDigestMismatch(String line) {
    return line.contains("Digest mismatch")
        || line.contains("digest mismatch")
        || line.contains("Digests are not matching");
  }

  @ParameterizedTest
  @MethodSource("io.castellan.compat.harness.ApacheRelease#zookeeper")
  void apacheOpensDataDirCreatedByCastellan(ApacheRelease release, @TempDir Path directory)
      throws Exception {
    CompatibilityMatrix.sample(!release.isAtLeast(3, 5) || release.isAtLeast(3, 9));
    String written =
        fillAndList(
            () -> CastellanLauncher.zooKeeper(directory, port, "snapCount=700"),
            "/castellan",
            ZNODES / 5);
    assertEquals(written, list(() -> ApacheServerLauncher.zooKeeper(release, directory, port)));
  }

  private String fillAndList(Supplier<TestServer> start, String root, int znodes) throws Exception {
    try (TestServer server = start.get()) {
      ZnodeTestDataWriter.main(new String[] {"127.0.0.1:" + port, root, Integer.toString(znodes)});
      String tree = ZnodeSubtreeReader.dump(port, "/");
      server.stop();
      output.append(server.output());
      return tree;
    }
  }

  private String list(Supplier<TestServer> start) throws Exception {
    try (TestServer server = start.get()) {
      String tree = ZnodeSubtreeReader.dump(port, "/");
      server.stop();
      output.append(server.output());
      return tree;
    }
  }
}
