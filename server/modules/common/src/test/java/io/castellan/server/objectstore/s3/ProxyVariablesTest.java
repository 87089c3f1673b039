package io.castellan.server.objectstore.s3;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.objectstore.StoreConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a store in a JVM that has the variables, and in which every host name means loopback. */
@Tag("slow")
class ProxyVariablesTest {
  @Test
  void proxiesAndKeysComeFromTheEnvironment(@TempDir Path directory) throws Exception {
    Path hosts =
        Files.writeString(
            directory.resolve("hosts"),
            "127.0.0.1 logs.far.test logs.near.test logs.s3.lan.test\n");
    try (ScriptedServer direct = new ScriptedServer();
        ScriptedServer http = new ScriptedServer();
        ScriptedServer https = new ScriptedServer()) {
      String port = ":" + direct.port();
      ProcessBuilder builder =
          new ProcessBuilder(
              System.getProperty("java.home") + "/bin/java",
              "-XX:TieredStopAtLevel=1",
              "-XX:+UseSerialGC",
              "-Djdk.net.hosts.file=" + hosts,
              "-Duser.home=" + directory,
              "-cp",
              System.getProperty("java.class.path"),
              getClass().getName(),
              "http://far.test" + port,
              "https://far.test" + port,
              "http://near.test" + port,
              "http://s3.lan.test" + port);
      builder.environment().clear();
      builder
          .environment()
          .putAll(
              Map.of(
                  "AWS_EC2_METADATA_DISABLED", "true",
                  "AWS_ACCESS_KEY_ID", "VARIABLE",
                  "AWS_SECRET_ACCESS_KEY", "s",
                  "HTTP_PROXY", http.url(),
                  "https_proxy", "http://u:p@127.0.0.1:" + https.port(),
                  "no_proxy", "near.test, .lan.test"));
      https.respond(ScriptedServer.response(407, "", "Proxy-Authenticate: Basic realm=\"r\""));
      Path output = directory.resolve("output");
      Process process = builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
      try {
        assertTrue(process.waitFor(120, SECONDS));
      } finally {
        process.destroyForcibly();
      }

      assertEquals(0, process.exitValue(), Files.readString(output));
      assertEquals(List.of("GET http://logs.far.test" + port + "/k"), http.lines());
      assertTrue(http.seen.get(0).header("authorization").contains("=VARIABLE/"));
      assertEquals(Collections.nCopies(2, "CONNECT logs.far.test" + port), https.lines());
      assertEquals("Basic dTpw", https.seen.get(1).header("proxy-authorization"));
      assertEquals(List.of("GET /k", "GET /k"), direct.lines());
    }
  }

  public static void main(String[] endpoints) {
    for (String endpoint : endpoints) {
      StoreConfig keys =
          new StoreConfig(
              Map.of(
                  "storage.s3.endpoint.url",
                  endpoint,
                  "storage.s3.bucket.name",
                  "logs",
                  "storage.s3.region",
                  "eu-west-1"));
      try (S3Store store = new S3Store(S3Config.parse(keys))) {
        S3Fixture.assertFails("HTTP 400", () -> store.get("k", 1));
      }
    }
  }
}
