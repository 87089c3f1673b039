package io.castellan.compat.tier;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Takes a tiered topic from a release to this version, and back. */
@ExtendWith(ProcessLeakCheck.class)
class TieredUpgradeTest {
  @ParameterizedTest
  @EnumSource(from = "THIRD")
  void eachVersionReadsWhatTheOtherUploaded(ReleasedCastellanBuild release, @TempDir Path directory)
      throws IOException {
    CompatibilityMatrix.sample(release == ReleasedCastellanBuild.LAST);
    int port = FreePorts.free();
    String controller = "127.0.0.1:" + FreePorts.free();
    List<String> node =
        List.of(
            "process.roles=broker,controller",
            "node.id=1",
            "controller.quorum.voters=1@" + controller,
            "controller.listener.names=CONTROLLER",
            "listeners=PLAINTEXT://127.0.0.1:" + port + ",CONTROLLER://" + controller,
            "log.dirs=" + directory.resolve("logs"),
            "rlmm.config.remote.log.metadata.topic.min.isr=1");
    List<String> store = TierConfig.directory(Files.createDirectory(directory.resolve("store")));
    Path properties =
        Files.write(
            directory.resolve("server.properties"),
            TierConfig.join(TierConfig.AIVEN, store, TierConfig.prompt(1), node));
    List<String> options = List.of("--server-properties", properties.toString());
    ReadinessProbe ready = ReadinessProbe.kafka(port);

    try (Clients clients = new Clients("127.0.0.1:" + port)) {
      TieredTopic topic;
      try (TestServer released = release.start(directory, ready, options)) {
        topic = new TieredTopic(clients, "events", List.of(1));
        uploadMore(topic);
        released.stop();
      }
      try (TestServer current = CastellanLauncher.run(directory, ready, options)) {
        uploadMore(topic);
        current.stop();
      }
      try (TestServer released = release.start(directory, ready, options)) {
        uploadMore(topic);
        released.stop();
      }
    }
  }

  private static void uploadMore(TieredTopic topic) {
    long end = topic.end();
    topic.write(8);
    topic.awaitTiered();
    assertTrue(topic.localStart() > end, "the earlier records are only in the store");
    topic.assertReadable(0);
  }
}
