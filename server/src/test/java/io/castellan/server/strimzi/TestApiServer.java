package io.castellan.server.strimzi;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.castellan.server.tls.TestIdentity;
import io.castellan.server.tls.TestKeyStoreGenerator;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Serves the Secrets of the namespace "shop", and points this JVM's provider at itself. */
final class TestApiServer implements AutoCloseable {
  /** The one identity of the API server, the nodes and the operator. */
  final TestIdentity identity;

  final List<String> requests = new CopyOnWriteArrayList<>();

  /** The statuses of the next responses. */
  final Queue<Integer> failures = new ConcurrentLinkedQueue<>();

  private final KeyStore store;
  private final HttpsServer server;
  private final Map<String, String> properties;
  private final Map<String, String> secrets = new ConcurrentHashMap<>();

  TestApiServer(Path directory) throws Exception {
    char[] password = TestKeyStoreGenerator.PASSWORD.toCharArray();
    Path file =
        TestKeyStoreGenerator.make(directory.resolve("id.p12"), "CN=orders-kafka", "ip:127.0.0.1");
    store = KeyStore.getInstance(file.toFile(), password);
    String alias = store.aliases().nextElement();
    identity =
        new TestIdentity(
            (PrivateKey) store.getKey(alias, password),
            (X509Certificate) store.getCertificate(alias));
    server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls(true)));
    server.createContext("/", this::respond);
    server.start();
    properties =
        Map.of(
            "kubernetes.master", "https://127.0.0.1:" + server.getAddress().getPort(),
            "kubernetes.certs.ca.file",
                Files.writeString(directory.resolve("ca.crt"), identity.certificatePem())
                    .toString(),
            "kubernetes.auth.serviceAccount.token",
                Files.writeString(directory.resolve("token"), "pod-token\n").toString(),
            "kubenamespace", Files.writeString(directory.resolve("namespace"), "shop").toString());
    properties.forEach(System::setProperty);
  }

  SSLContext tls(boolean withCertificate) throws Exception {
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(store, TestKeyStoreGenerator.PASSWORD.toCharArray());
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLSv1.3");
    context.init(withCertificate ? keys.getKeyManagers() : null, trust.getTrustManagers(), null);
    return context;
  }

  void put(String name, Map<String, String> data) {
    String fields =
        data.entrySet().stream()
            .map(e ->
                "\"%s\":\"%s\""
                    .formatted(
                        e.getKey(),
                        Base64.getEncoder().encodeToString(e.getValue().getBytes(UTF_8))))
            .collect(Collectors.joining(","));
    secrets.put(
        "/api/v1/namespaces/shop/secrets/" + name,
        """
        {"kind":"Secret","apiVersion":"v1","metadata":{"name":"%s","labels":{"data":"no Base64"},
         "managedFields":[{"fieldsV1":{"data":{"a.crt":{}}}}]},"data":{%s},"type":"Opaque"}
        """
            .formatted(name, fields));
  }

  private void respond(HttpExchange exchange) throws IOException {
    try (exchange) {
      String path = exchange.getRequestURI().getRawPath();
      requests.add(path);
      String secret = secrets.get(path);
      Integer failure = failures.poll();
      if (!"Bearer pod-token".equals(exchange.getRequestHeaders().getFirst("Authorization"))) {
        exchange.sendResponseHeaders(401, -1);
      } else if (failure != null || secret == null) {
        exchange.sendResponseHeaders(failure == null ? 404 : failure, -1);
      } else {
        exchange.sendResponseHeaders(200, 0);
        exchange.getResponseBody().write(secret.getBytes(UTF_8));
      }
    }
  }

  @Override
  public void close() {
    properties.keySet().forEach(System::clearProperty);
    server.stop(0);
  }
}
