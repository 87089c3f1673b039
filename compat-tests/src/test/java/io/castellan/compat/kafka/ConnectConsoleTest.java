package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console's Connectors section against Apache's worker. */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
class ConnectConsoleTest {
  private final HttpClient http = HttpClient.newHttpClient();
  private final int consolePort = FreePorts.free();

  @Test
  void failedTaskIsShownRestartedPausedAndResumed(@TempDir Path directory) throws Exception {
    int kafkaPort = FreePorts.free();
    int workerPort = FreePorts.free();
    List<String> lines =
        List.of(
            "castellan.console.listener=127.0.0.1:" + consolePort,
            "castellan.console.connect.url=http://127.0.0.1:" + workerPort);
    try (TestServer node = CastellanLauncher.combinedUnder(List.of(), directory, kafkaPort, lines);
        var workers =
            new KafkaConnectTestCluster(
                ApacheRelease.CONNECT_4_4_0, "127.0.0.1:" + kafkaPort, directory)) {
      workers.start(workerPort);
      Path file = directory.resolve("missing/out");
      Map<String, String> sink = new HashMap<>(KafkaConnectTestCluster.sink(file, "lines"));
      sink.put("consumer.override.ssl.key.password", "s3cr3t");
      workers.create(sink);

      awaitInList("\"failedTasks\":1");
      String details = send("GET", "/sink").body();
      assertTrue(
          details.contains("NoSuchFileException") && details.contains("\"file\":\"" + file),
          details);
      assertFalse(details.contains("s3cr3t"), details);

      Files.createDirectory(file.getParent());
      post("/sink/restart?onlyFailed=true");
      awaitInList("\"runningTasks\":1");
      post("/sink/pause");
      awaitInList("\"state\":\"PAUSED\"");
      post("/sink/resume");
      awaitInList("\"state\":\"RUNNING\"");
      post("/sink/tasks/0/restart");
      assertEquals(404, send("POST", "/other/pause").statusCode());
      assertTrue(node.output().contains("action=[Pause connector sink]"));
    }
  }

  private void awaitInList(String text) {
    Await.until(text, Duration.ofMinutes(2), () -> send("GET", "").body().contains(text));
  }

  private void post(String path) throws Exception {
    HttpResponse<String> response = send("POST", path);
    assertEquals(200, response.statusCode(), response.body());
  }

  private HttpResponse<String> send(String method, String path) throws Exception {
    URI url = URI.create("http://127.0.0.1:" + consolePort + "/api/v1/connectors" + path);
    return http.send(
        HttpRequest.newBuilder(url)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.noBody())
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }
}
