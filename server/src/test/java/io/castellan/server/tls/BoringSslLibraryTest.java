package io.castellan.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.Node;
import io.castellan.server.config.ZooCfg;
import io.castellan.server.config.ZooTls;
import io.castellan.testing.FreePorts;
import java.io.File;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Starts each server in a new JVM, because native libraries and security policy load only once. */
@EnabledOnOs(OS.LINUX)
@Tag("slow")
class BoringSslLibraryTest {
  @TempDir private static Path keys;
  @TempDir private Path directory;

  @BeforeAll
  static void makeKey() throws Exception {
    TestKeyStoreGenerator.make(keys.resolve("own.p12"), "CN=own", "ip:127.0.0.1");
  }

  @Test
  void servesTlsWithJdkIfLibraryIsCorrupt() throws Exception {
    Path libraries = Files.createDirectories(directory.resolve("META-INF/native"));
    for (String arch : List.of("x86_64", "aarch_64")) {
      Files.writeString(libraries.resolve("libnetty_tcnative_linux_" + arch + ".so"), "corrupt");
    }
    List<String> classPath = new ArrayList<>(List.of(directory.toString()));
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (!entry.contains("boringssl")) {
        classPath.add(entry);
      }
    }

    String output = serve("tls", "-cp", String.join(File.pathSeparator, classPath));

    List<String> lines = output.lines().filter(line -> line.contains("BoringSSL")).toList();
    assertEquals(1, lines.size(), output);
    assertTrue(lines.get(0).contains("Cannot load the native BoringSSL library"), output);
    assertTrue(lines.get(0).contains("UnsatisfiedLinkError"), output);
  }

  @Test
  void loadsFromDataDirectoryIfTempDirectoryIsUnusable() throws Exception {
    Path unusable = Files.createFile(directory.resolve("file")).resolve("tmp");

    String output = serve("tls", "-Djava.io.tmpdir=" + unusable);

    assertTrue(output.contains("TLS uses BoringSSL"), output);
    String[] left = directory.resolve("data").toFile().list((in, name) -> name.contains("native"));
    assertEquals(List.of(), List.of(left));
  }

  @Test
  void usesJdkIfSecurityPolicyDisablesTls13CipherSuite() throws Exception {
    Path policy =
        Files.writeString(
            directory.resolve("policy"),
            "jdk.tls.disabledAlgorithms=SSLv3, TLSv1, TLSv1.1, TLS_AES_128_GCM_SHA256");

    String output = serve("tls", "-Djava.security.properties=" + policy);

    assertTrue(output.contains("because only some of the TLS 1.3 cipher suites"), output);
  }

  @Test
  void serverWithoutTlsLoadsNoBoringSslClass() throws Exception {
    String output = serve("plaintext", "-verbose:class");

    assertTrue(output.contains(Node.class.getName()));
    for (String name :
        List.of("tcnative.", "BoringSslContext", "BoringSslLibrary ", "ssl.OpenSsl ")) {
      assertFalse(output.contains(name), name);
    }
  }

  /** Checks that a server in a new JVM answers a client, and returns the JVM's output. */
  private String serve(String mode, String... jvmOptions) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(jvmOptions));
    command.add(RuokMain.class.getName());
    command.addAll(List.of(mode, "" + directory.resolve("data"), "" + keys.resolve("own.p12")));
    command.add(Integer.toString(FreePorts.free()));
    Files.createDirectory(directory.resolve("data"));
    Process java = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(java.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, java.waitFor(), output);
    assertTrue(output.contains("response=imok"), output);
    return output;
  }

  /** Starts ZooKeeper and sends it "ruok". Takes the mode, data directory, key store and port. */
  static final class RuokMain {
    public static void main(String[] arguments) throws Exception {
      boolean tls = arguments[0].equals("tls");
      int port = Integer.parseInt(arguments[3]);
      Map<String, String> stores = new HashMap<>();
      for (String store : List.of("zookeeper.ssl.keyStore.", "zookeeper.ssl.trustStore.")) {
        stores.put(store + "location", arguments[2]);
        stores.put(store + "password", TestKeyStoreGenerator.PASSWORD);
      }
      stores.put("zookeeper.ssl.clientAuth", "none");
      Map<String, String> lines =
          Map.of(
              "dataDir",
              arguments[1],
              "clientPort",
              arguments[3],
              "clientPortAddress",
              "127.0.0.1",
              "client.portUnification",
              Boolean.toString(tls),
              "4lw.commands.whitelist",
              "ruok");
      Node node = Node.start(ZooCfg.of(lines, stores), null);
      try (node;
          Socket socket =
              tls
                  ? TlsContext.open(ZooTls.ofClient(stores)).socket("127.0.0.1", port)
                  : new Socket(InetAddress.getLoopbackAddress(), port)) {
        socket.setSoTimeout(30_000);
        socket.getOutputStream().write("ruok".getBytes(StandardCharsets.US_ASCII));
        byte[] response = socket.getInputStream().readNBytes(4);
        System.out.println("response=" + new String(response, StandardCharsets.US_ASCII));
      }
    }
  }
}
