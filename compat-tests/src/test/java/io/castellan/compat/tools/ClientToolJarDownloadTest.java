package io.castellan.compat.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.castellan.compat.harness.BinScriptsFixture;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.testing.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the first run of a client tool script, which must download the tool's jars. A local Maven
 * mirror serves the jars and stalls in the middle of the download.
 */
class ClientToolJarDownloadTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final byte[] JAR = new byte[4096];

  @TempDir Path dir;

  private final CompletableFuture<Boolean> resume = new CompletableFuture<>();
  private final AtomicInteger requests = new AtomicInteger();
  private HttpServer mirror;
  private BinScriptsFixture scripts;

  /**
   * A fake command-line tool that copies standard input to standard output and exits with code 7.
   */
  public static final class EchoTool {
    private EchoTool() {}

    public static void main(String[] arguments) throws IOException {
      System.in.transferTo(System.out);
      System.out.flush();
      System.exit(7);
    }
  }

  @BeforeEach
  void startMirror() throws Exception {
    mirror = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    mirror.createContext("/", this::serve);
    mirror.start();
    scripts = RunningCliToolScript.install(dir.resolve("castellan"));
    String sha256 = HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(JAR));
    Files.writeString(
        dir.resolve("castellan/libexec/tools/kafka-4.4.0.lock"),
        "jar " + sha256 + " " + JAR.length + " org.example:tool:1.0:classifier\n");
    Files.writeString(
        Files.createDirectory(dir.resolve(".m2")).resolve("settings.xml"),
        "<settings><mirrors><mirror><id>test</id><mirrorOf>*</mirrorOf><url>http://127.0.0.1:%d</url></mirror></mirrors></settings>"
            .formatted(mirror.getAddress().getPort()));
  }

  @AfterEach
  void stopMirror() {
    resume.complete(true);
    mirror.stop(0);
  }

  @Test
  void concurrentToolLaunchersDownloadJarsOnlyOnce() throws Exception {
    try (RunningCliToolScript first = launch("one");
        RunningCliToolScript second = launch("two")) {
      Await.until(
          "one launcher to wait for the other",
          TIMEOUT,
          () ->
              (Files.readString(first.err()) + Files.readString(second.err()))
                  .contains("waiting for another process"));
      resume.complete(true);

      assertToolRan("one", first.awaitExit());
      assertToolRan("two", second.awaitExit());
    }
    try (RunningCliToolScript later = launch("three")) {
      assertEquals(new CliToolResult(7, "three", "", ""), later.awaitExit());
    }
    assertEquals(1, requests.get());
  }

  @Test
  void toolDownloadInterruptedBySigtermRestartsOnNextRun() throws Exception {
    try (RunningCliToolScript interrupted = launch("")) {
      Await.until("the download to start", TIMEOUT, () -> requests.get() == 1);
      List<ProcessHandle> children = interrupted.process().descendants().toList();
      interrupted.process().destroy();

      assertEquals(143, interrupted.awaitExit().exitCode());
      assertEquals(List.of(false), children.stream().map(ProcessHandle::isAlive).toList());
    }
    try (Stream<Path> files = Files.list(dir.resolve("cache"))) {
      assertFalse(files.anyMatch(file -> file.toString().endsWith(".jar")));
    }

    resume.complete(true);
    try (RunningCliToolScript next = launch("again")) {
      CliToolResult result = next.awaitExit();
      assertToolRan("again", result);
      assertTrue(result.err().contains("[1/1] org.example:tool:1.0"), result.err());
    }
  }

  private static void assertToolRan(String input, CliToolResult result) {
    assertEquals(7, result.exitCode(), result.err());
    assertEquals(input, result.out());
  }

  private RunningCliToolScript launch(String input) throws Exception {
    return RunningCliToolScript.start(
        dir,
        Map.of(
            "HOME", dir.toString(),
            "CASTELLAN_MAVEN_SETTINGS", "",
            "MAVEN_OPTS", "",
            "no_proxy", "*",
            "CLASSPATH",
                Path.of(EchoTool.class.getProtectionDomain().getCodeSource().getLocation().toURI())
                    .toString()),
        input,
        scripts.command("kafka-run-class.sh", EchoTool.class.getName()));
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      exchange.sendResponseHeaders(200, JAR.length);
      exchange.getResponseBody().write(JAR, 0, 1);
      exchange.getResponseBody().flush();
      requests.incrementAndGet();
      resume.join();
      exchange.getResponseBody().write(JAR, 1, JAR.length - 1);
    }
  }
}
