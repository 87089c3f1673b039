package io.castellan.server.tool.clienttools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import eu.maveniverse.maven.mima.context.ContextOverrides;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the download of the Apache client tool jars. A loopback HTTP server acts as the Maven
 * mirror and, in some tests, as the proxy.
 */
class ClientToolJarInstallerTest {
  private static final String JAR_PATH = "org/example/tool/1.0/tool-1.0.jar";
  private static final String CONTENT = "content of the jar";
  private static final String PASSWORD = "s3cret";

  @TempDir Path dir;

  private final Map<String, String> served = new ConcurrentHashMap<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final List<String> progress = new ArrayList<>();
  private final Map<String, String> environment = new HashMap<>();
  private final Socket unusedPortReservation = new Socket();
  private volatile boolean requiresPassword;
  private HttpServer server;
  private String serverUrl;
  private String unreachableUrl;
  private Path tools;
  private DependencyLockFile lock;

  @BeforeEach
  void startRepository() throws Exception {
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    server = HttpServer.create(anyPort, 0);
    server.createContext("/", this::serve);
    server.start();
    serverUrl = "http://127.0.0.1:" + server.getAddress().getPort();
    unusedPortReservation.bind(anyPort);
    unreachableUrl = "http://127.0.0.1:" + unusedPortReservation.getLocalPort();
    served.put("/" + JAR_PATH, CONTENT);
    tools = dir.resolve("tools");
    lock =
        lockFile(
            "jar %s %d org.example:tool:1.0".formatted(hex("SHA-256", CONTENT), CONTENT.length()));
    writeSettings(serverUrl, "");
  }

  @AfterEach
  void stopRepository() throws IOException {
    server.stop(0);
    unusedPortReservation.close();
  }

  @Test
  void downloadsFromTheMirrorAndReportsProgress() throws Exception {
    install();

    assertEquals(List.of(CONTENT), installedContents());
    assertEquals(
        List.of(
            "downloading 1 kB for example-1.0 from " + serverUrl,
            "[1/1] org.example:tool:1.0 (1 kB)",
            "example-1.0 is installed in " + tools),
        progress);
    assertFalse(Files.exists(localRepository().resolve(JAR_PATH)));
  }

  @Test
  void secondInstallationSendsNoRequest() throws Exception {
    install();
    install();

    assertEquals(List.of("/" + JAR_PATH), requests);
  }

  @Test
  void replacesCorruptJarAndRemovesLeftoversOfInterruptedDownload() throws Exception {
    write(tools.resolve(lock.jars().get(0).fileName()), "x".repeat(CONTENT.length()));
    write(tools.resolve(".staging").resolve(JAR_PATH), "half of");

    install();

    assertEquals(List.of(CONTENT), installedContents());
  }

  @Test
  void discardsDownloadWithWrongChecksum() throws Exception {
    String altered = "x".repeat(CONTENT.length());
    served.put("/" + JAR_PATH, altered);

    assertFails(
        1,
        "checksum mismatch for org.example:tool:1.0",
        hex("SHA-256", altered),
        hex("SHA-256", CONTENT));
    assertEquals(List.of(), installedContents());

    served.put("/" + JAR_PATH, CONTENT);
    install();
    assertEquals(List.of(CONTENT), installedContents());
  }

  @Test
  void copiesFromLocalRepositoryInOfflineMode() throws Exception {
    writeSettings(serverUrl, "<offline>true</offline>");
    write(localRepository().resolve(JAR_PATH), CONTENT);

    install();

    assertEquals(List.of(CONTENT), installedContents());
    assertEquals(List.of(), requests);
  }

  @Test
  void downloadsJarWhoseCopyInLocalRepositoryIsCorrupt() throws Exception {
    write(localRepository().resolve(JAR_PATH), "corrupt");

    install();

    assertEquals(List.of(CONTENT), installedContents());
  }

  @Test
  void offlineModeFailsWithoutSendingRequests() throws Exception {
    writeSettings(serverUrl, "<offline>true</offline>");

    assertFails(1, "offline mode", "settings.xml", "castellan tools install --dir");
    assertEquals(List.of(), requests);
  }

  @Test
  void unreachableMirrorIsReportedWithoutThePasswordInItsUrl() throws Exception {
    writeSettings(unreachableUrl.replace("://", "://user:" + PASSWORD + "@"), "");

    assertFails(1, "cannot download org.example:tool:1.0 from " + unreachableUrl, "refused");
  }

  @Test
  void missingArtifactIsReported() {
    served.clear();

    assertFails(1, "the repository does not have this artifact");
  }

  @Test
  void authenticatesToMavenMirrorWithCredentialsFromSettingsXml() throws Exception {
    requiresPassword = true;
    assertFails(1, "401");

    writeSettings(
        serverUrl,
        "<servers><server><id>test</id><username>user</username><password>%s</password></server></servers>"
            .formatted(PASSWORD));
    install();
    assertEquals(List.of(CONTENT), installedContents());
  }

  @Test
  void proxyInMavenSettingsOverridesProxyEnvironmentVariable() throws Exception {
    environment.put("http_proxy", unreachableUrl);
    writeSettings(
        unreachableUrl,
        "<proxies><proxy><protocol>http</protocol><host>127.0.0.1</host><port>%d</port></proxy></proxies>"
            .formatted(server.getAddress().getPort()));

    install();

    assertEquals(List.of(unreachableUrl + "/" + JAR_PATH), requests);
  }

  @Test
  void usesProxyFromEnvironment() throws Exception {
    environment.put("HTTP_PROXY", serverUrl);
    writeSettings(unreachableUrl, "");

    install();

    assertEquals(List.of(unreachableUrl + "/" + JAR_PATH), requests);
  }

  @Test
  void connectsDirectlyToHostsInNoProxy() throws Exception {
    environment.putAll(Map.of("http_proxy", unreachableUrl, "no_proxy", ".example, 127.0.0.1"));

    install();

    assertEquals(List.of("/" + JAR_PATH), requests);
  }

  @Test
  void errorForInvalidProxyVariableOmitsItsValue() {
    environment.put("http_proxy", "http://user:" + PASSWORD + "@127.0.0.1:port");

    assertFails(2, "http_proxy");
  }

  @Test
  void errorForMalformedMavenSettingsXmlOmitsPassword() throws Exception {
    writeSettings(serverUrl, "<servers><server><password>" + PASSWORD + "</pasword>");

    assertFails(2, "settings.xml", "malformed XML at line 1");
    assertFalse(Files.exists(tools));
  }

  @Test
  void unusableToolsDirectoryIsReportedBeforeDownloading() throws Exception {
    Files.createFile(tools);

    assertFails(1, "cannot write to the tools directory " + tools, "CASTELLAN_TOOLS_DIR");
    assertEquals(List.of(), requests);
  }

  @Test
  void dependencyLockFileWithInvalidLineIsRejected() {
    ClientToolsException e =
        assertThrows(ClientToolsException.class, () -> lockFile("# comment", "jar abc 1 a:b:c"));

    assertTrue(String.valueOf(e.getMessage()).contains("example-1.0.lock, line 2"));
  }

  @Test
  void regeneratedLockFilePinsRuntimeDependenciesThatAreNotExcluded() throws Exception {
    publish(
        "tool",
        dependency("library", "runtime")
            + dependency("unwanted", "compile")
            + dependency("junit", "test"));
    publish("library", "");
    List<String> header =
        List.of("# comment", "require org.example:tool:1.0", "exclude org.example:unwanted");
    DependencyLockFile stale =
        lockFile(String.join("\n", header), "jar " + "0".repeat(64) + " 1 org.example:old:1");

    try (MavenClient maven = openMaven()) {
      stale.rewrite(maven.resolve(stale));
    }

    List<String> expected = new ArrayList<>(header);
    expected.add("jar " + hex("SHA-256", "tool") + " 4 org.example:tool:1.0");
    expected.add("jar " + hex("SHA-256", "library") + " 7 org.example:library:1.0");
    assertEquals(expected, Files.readAllLines(stale.file()));
  }

  private void install() throws ClientToolsException {
    try (MavenClient maven = openMaven()) {
      new ClientToolJarInstaller(tools, maven, progress::add).install(lock);
    }
  }

  private MavenClient openMaven() throws ClientToolsException {
    return MavenClient.open(
        ContextOverrides.create()
            .withMavenUserHomeOverride(dir)
            .withMavenSystemHomeOverride(dir)
            .withLocalRepositoryOverride(localRepository()),
        environment);
  }

  private void assertFails(int exitCode, String... messageParts) {
    ClientToolsException e = assertThrows(ClientToolsException.class, this::install);
    String message = String.valueOf(e.getMessage());
    assertEquals(exitCode, e.exitCode(), message);
    for (String part : messageParts) {
      assertTrue(message.contains(part), message);
    }
    assertFalse((message + progress).contains(PASSWORD), message + progress);
  }

  private List<String> installedContents() throws IOException {
    List<String> contents = new ArrayList<>();
    try (Stream<Path> files = Files.walk(tools)) {
      for (Path file : files.filter(f -> Files.isRegularFile(f) && !f.endsWith(".lock")).toList()) {
        contents.add(Files.readString(file));
      }
    }
    return contents;
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      requests.add(exchange.getRequestURI().toString());
      String credentials =
          "Basic " + Base64.getEncoder().encodeToString(("user:" + PASSWORD).getBytes(UTF_8));
      String body = served.get(exchange.getRequestURI().getPath());
      if (requiresPassword
          && !credentials.equals(exchange.getRequestHeaders().getFirst("Authorization"))) {
        exchange.getResponseHeaders().add("WWW-Authenticate", "Basic realm=\"test\"");
        exchange.sendResponseHeaders(401, -1);
      } else if (body == null) {
        exchange.sendResponseHeaders(404, -1);
      } else {
        exchange.sendResponseHeaders(200, body.length());
        exchange.getResponseBody().write(body.getBytes(UTF_8));
      }
    }
  }

  /** Serves a POM and a jar whose content is the artifact's name, each with its SHA-1 file. */
  private void publish(String artifact, String dependencies) throws Exception {
    String pom =
        "<project><modelVersion>4.0.0</modelVersion>%s<dependencies>%s</dependencies></project>"
            .formatted(identity(artifact), dependencies);
    for (Map.Entry<String, String> file : Map.of("pom", pom, "jar", artifact).entrySet()) {
      String path = "/org/example/%1$s/1.0/%1$s-1.0.%2$s".formatted(artifact, file.getKey());
      served.put(path, file.getValue());
      served.put(path + ".sha1", hex("SHA-1", file.getValue()));
    }
  }

  private static String dependency(String artifact, String scope) {
    return "<dependency>%s<scope>%s</scope></dependency>".formatted(identity(artifact), scope);
  }

  private static String identity(String artifact) {
    return "<groupId>org.example</groupId><artifactId>%s</artifactId><version>1.0</version>"
        .formatted(artifact);
  }

  private void writeSettings(String mirrorUrl, String more) throws IOException {
    write(
        dir.resolve("settings.xml"),
        "<settings><mirrors><mirror><id>test</id><mirrorOf>*</mirrorOf><url>%s</url></mirror></mirrors>%s</settings>"
            .formatted(mirrorUrl, more));
  }

  private DependencyLockFile lockFile(String... lines) throws Exception {
    return DependencyLockFile.read(Files.write(dir.resolve("example-1.0.lock"), List.of(lines)));
  }

  private Path localRepository() {
    return dir.resolve("local-repository");
  }

  private static void write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  private static String hex(String algorithm, String text) throws Exception {
    return HexFormat.of()
        .formatHex(MessageDigest.getInstance(algorithm).digest(text.getBytes(UTF_8)));
  }
}
