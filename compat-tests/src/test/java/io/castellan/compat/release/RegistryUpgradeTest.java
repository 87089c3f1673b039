package io.castellan.compat.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the schema registries of a release and of this version in one cluster. */
@ExtendWith(ProcessLeakCheck.class)
class RegistryUpgradeTest {
  private static final int WRITES = 10;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final String controller = "127.0.0.1:" + FreePorts.free();
  private final List<Integer> registryPorts = List.of(FreePorts.free(), FreePorts.free());
  private final Map<String, String> namesById = new ConcurrentHashMap<>();

  private final Map<String, String> namesByGuid = new ConcurrentHashMap<>();

  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource(from = "THIRD")
  @SuppressWarnings("try")
  void bothVersionsWriteAtOnceWhicheverLeadsTheTopic(ReleasedCastellanBuild release)
      throws IOException {
    CompatibilityMatrix.sample(release == ReleasedCastellanBuild.LAST);
    int round = 0;
    for (boolean releaseLeads : List.of(true, false, true)) {
      String prefix = "r" + round++;
      try (TestServer leader = start(0, release, releaseLeads)) {
        // The first write creates the topic with this node as its only replica.
        register(0, prefix).join();
        try (TestServer other = start(1, release, !releaseLeads)) {
          IntStream.range(0, WRITES)
              .mapToObj(i -> register(i % 2, prefix + "_" + i))
              .toList()
              .forEach(CompletableFuture::join);
          assertEquals(round * (WRITES + 1), namesById.size(), namesById::toString);
          namesById.forEach((id, name) -> assertServed("ids/" + id + "/schema", name));
          namesByGuid.forEach((guid, name) -> assertServed("guids/" + guid, name));
          other.stop();
        }
        leader.stop();
      }
    }
  }

  private TestServer start(int node, ReleasedCastellanBuild release, boolean released)
      throws IOException {
    Path home = Files.createDirectories(directory.resolve("node" + node));
    int port = FreePorts.free();
    Path properties =
        Files.write(
            home.resolve("server.properties"),
            List.of(
                "process.roles=broker" + (node == 0 ? ",controller" : ""),
                "node.id=" + node,
                "controller.quorum.voters=0@" + controller,
                "controller.listener.names=CONTROLLER",
                "listeners=PLAINTEXT://127.0.0.1:"
                    + port
                    + (node == 0 ? ",CONTROLLER://" + controller : ""),
                "log.dirs=" + home.resolve("logs"),
                "castellan.schema.registry.listener=127.0.0.1:" + registryPorts.get(node)));
    List<String> options = List.of("--server-properties", properties.toString());
    ReadinessProbe ready = ReadinessProbe.kafka(port);
    TestServer process =
        released
            ? release.start(home, ready, options)
            : CastellanLauncher.run(home, ready, options);
    Await.until(
        "the registry of " + home,
        Duration.ofSeconds(30),
        () -> send(request(node, "/subjects")).get().startsWith("["));
    return process;
  }

  private CompletableFuture<Void> register(int node, String name) {
    String schema = "{'type':'fixed','name':'%s','size':1}".formatted(name).replace("'", "\\\"");
    // With metadata, release 0.3 computes other GUIDs.
    String metadata = "\"metadata\":{\"properties\":{\"owner\":\"ops\"}}";
    var body =
        HttpRequest.BodyPublishers.ofString("{\"schema\":\"" + schema + "\"," + metadata + "}");
    return send(request(node, "/subjects/:.c:" + name + "/versions").POST(body))
        .thenAccept(json -> {
          namesById.put(json.replaceFirst(".*\"id\":(\\d+).*", "$1"), name);
          namesByGuid.put(json.replaceFirst(".*\"guid\":\"([^\"]+).*", "$1"), name);
        });
  }

  private void assertServed(String path, String name) {
    for (int node = 0; node < 2; node++) {
      String schema = send(request(node, "/schemas/" + path + "?subject=" + name)).join();
      assertTrue(schema.replace("\\", "").contains('"' + name + '"'), schema);
    }
  }

  private HttpRequest.Builder request(int node, String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + registryPorts.get(node) + path))
        .header("Content-Type", "application/json");
  }

  private CompletableFuture<String> send(HttpRequest.Builder request) {
    return http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
        .thenApply(response -> {
          assertEquals(200, response.statusCode(), response::body);
          return response.body();
        });
  }
}
