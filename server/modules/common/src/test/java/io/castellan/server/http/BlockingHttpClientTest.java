package io.castellan.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.HostPort;
import io.castellan.server.config.HttpUrl;
import io.castellan.server.config.TlsSettings;
import io.castellan.server.config.TlsStore;
import io.castellan.server.http.BlockingHttpClient.Timeouts;
import io.castellan.server.tls.TestIdentity;
import io.castellan.server.tls.TlsContext;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class BlockingHttpClientTest {
  private static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nbody";

  private final ServerSocket server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
  private final ProxySelector proxies = ProxySelector.getDefault();
  private final BlockingHttpClient client = new BlockingHttpClient(null, 60_000, 10);
  private final BlockingHttpClient reusing =
      new BlockingHttpClient(null, Timeouts.total(60_000), 10, 2);

  BlockingHttpClientTest() throws IOException {}

  @AfterEach
  void stop() throws IOException {
    ProxySelector.setDefault(proxies);
    server.close();
    reusing.close();
  }

  private interface Script {
    String run(Socket socket) throws IOException;
  }

  private CompletableFuture<String> serve(Script script) {
    return CompletableFuture.supplyAsync(() -> {
      try (Socket socket = server.accept()) {
        return script.run(socket);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    });
  }

  /** Reads the head of a request, responds, and returns the head. */
  private static String respond(Socket socket, String response) throws IOException {
    StringBuilder head = new StringBuilder();
    for (int c = 0; c >= 0 && head.indexOf("\r\n\r\n") < 0; head.append((char) c)) {
      c = socket.getInputStream().read();
    }
    socket.getOutputStream().write(response.getBytes(StandardCharsets.UTF_8));
    return head.toString();
  }

  private static HttpUrl url(String text) {
    return Objects.requireNonNull(HttpUrl.of(URI.create(text)));
  }

  private @Nullable String get(BlockingHttpClient from) throws IOException {
    return from.send(url("http://127.0.0.1:" + server.getLocalPort()), Map.of(), null).body();
  }

  @Test
  void parsesHostsThatUriDoesNot() {
    assertEquals(
        new HttpUrl(true, new HostPort("a_b", 443), "a_b", "u:p@+", "/?q"),
        url("https://u:p%40+@a_b?q"));
    assertEquals(new HostPort("::1", 81), url("http://[::1]:81/").address());
    assertNull(HttpUrl.of(URI.create("http://a_b:65536/")));
    assertNull(HttpUrl.of(URI.create("http://a_b:port/")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        OK,
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: identity\r\n\r\nbody",
        "HTTP/1.0 200 OK\r\n\r\nbody",
        "HTTP/1.1 103 Early Hints\r\n\r\n" + OK,
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nb\r\n3\r\nody\r\n0\r\n\r\n"
      })
  void readsEveryFraming(String response) throws Exception {
    var _ = serve(socket -> respond(socket, response));
    assertEquals("body", get(client));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "SSH-2.0\r\n", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nbody"})
  void incompleteResponseFails(String response) {
    var _ = serve(socket -> respond(socket, response));
    assertThrows(IOException.class, () -> get(client));
  }

  @ParameterizedTest
  @ValueSource(strings = {OK, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nbody"})
  void responseThatIsCutAtAnyByteFails(String response) {
    for (int length = 0; length < response.length(); length++) {
      String part = response.substring(0, length);
      var _ = serve(socket -> respond(socket, part));
      assertThrows(EOFException.class, () -> get(client), part);
    }
  }

  @Test
  void stopsReadingAtTheSizeLimit() throws Exception {
    var _ = serve(socket -> respond(socket, "HTTP/1.0 200 OK\r\n\r\n" + "x".repeat(11)));
    assertNull(get(client));
  }

  @Test
  void timeLimitCoversTheBody() {
    var _ =
        serve(
            socket -> respond(socket, "HTTP/1.0 200 OK\r\n\r\nb") + socket.getInputStream().read());
    assertThrows(SocketTimeoutException.class, () -> get(new BlockingHttpClient(null, 200, 10)));
  }

  @Test
  void sendsThroughAProxyWithTheUserInfoAsCredentials() throws Exception {
    ProxySelector.setDefault(ProxySelector.of((InetSocketAddress) server.getLocalSocketAddress()));
    CompletableFuture<String> head = serve(socket -> respond(socket, OK));
    client.send(url("http://u:p@my_host:81/keys?a=b"), Map.of(), null);
    assertTrue(
        head.get().startsWith("GET http://my_host:81/keys?a=b HTTP/1.1\r\nHost: my_host:81\r\n"),
        head.get());
    assertTrue(head.get().contains("Authorization: Basic dTpw\r\n"), head.get());
  }

  @Test
  void verifiesAHostWithAnUnderscoreThroughATunnel(@TempDir Path dir) throws Exception {
    TlsStore store =
        new TlsStore("ssl", "", "", "", "", "", TestIdentity.create(dir, "-keyalg EC").pem());
    TlsContext tls =
        TlsContext.open(
            new TlsSettings(
                store,
                store,
                List.of(),
                List.of(),
                TlsSettings.ClientCertificates.NONE,
                new TlsSettings.Names(true, false, false),
                new TlsSettings.Revocation(false, false),
                false));
    ProxySelector.setDefault(ProxySelector.of((InetSocketAddress) server.getLocalSocketAddress()));
    Script tunnel =
        socket -> {
          String connect = respond(socket, "HTTP/1.1 200 Connection established\r\n\r\n");
          Socket secured = tls.sslContext().getSocketFactory().createSocket(socket, null, true);
          respond(secured, OK);
          respond(secured, OK);
          return connect;
        };
    BlockingHttpClient trusting = new BlockingHttpClient(tls, Timeouts.total(60_000), 10, 1);

    CompletableFuture<String> head = serve(tunnel);
    for (int request = 0; request < 2; request++) {
      assertEquals("body", trusting.send(url("https://my_host/"), Map.of(), null).body());
    }
    assertTrue(head.get().startsWith("CONNECT my_host:443 "), head.get());

    var unused = serve(tunnel);
    assertThrows(
        SSLException.class, () -> trusting.send(url("https://other_host/"), Map.of(), null));
    unused = serve(tunnel);
    assertThrows(SSLException.class, () -> client.send(url("https://my_host/"), Map.of(), null));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "secret\r\n\r\n",
        "HTTP/1.1 000 secret\r\n\r\n",
        "HTTP/1.1 200 OK\r\nsecret\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: secret\r\n\r\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nsecret\r\n"
      })
  void failureDoesNotQuoteTheResponse(String response) {
    var _ = serve(socket -> respond(socket, response));
    assertEquals(
        "the response is incomplete or not HTTP",
        assertThrows(IOException.class, () -> get(client)).getMessage());
  }

  @ParameterizedTest
  @ValueSource(strings = {"aaaa", "\r\nA: a", "\r\n a"})
  void headersAreBounded(String part) {
    var _ =
        serve(socket ->
            respond(socket, "HTTP/1.1 200 OK\r\nA: a" + part.repeat(40_000) + "\r\n\r\n"));
    assertThrows(IOException.class, () -> get(client));
  }

  @ParameterizedTest
  @ValueSource(strings = {"204 No Content", "302 Found\r\nLocation: /a\r\nContent-Length: 0"})
  void responseWithoutABodyEndsTheRequest(String head) throws Exception {
    var _ =
        serve(socket ->
            respond(socket, "HTTP/1.1 " + head + "\r\n\r\n") + socket.getInputStream().read());
    assertEquals("", get(client));
  }

  @Test
  void closingAbortsARequest() {
    var _ =
        serve(socket -> {
          String head = respond(socket, "");
          client.close();
          return head + socket.getInputStream().read();
        });
    assertThrows(SocketException.class, () -> get(client));
  }

  @Test
  void sendsOnTheCallersSocketWithTheTargetUnchanged() throws Exception {
    CompletableFuture<String> head = serve(socket -> respond(socket, OK));
    try (Socket socket = new Socket(server.getInetAddress(), server.getLocalPort())) {
      assertEquals(
          new HttpApi.Response(200, "body"),
          BlockingHttpClient.sendOn(
              socket, "DELETE", "//a/../%2F", Map.of("X-Reason", "a\r\n\0b"), ""));
    }
    assertTrue(head.get().startsWith("DELETE //a/../%2F HTTP/1.1\r\n"), head.get());
    assertTrue(head.get().contains("X-Reason: a   b\r\n"), head.get());
  }

  @Test
  void reusesAConnectionUntilTheClientCloses() throws Exception {
    String chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nb\r\n0\r\n\r\n";
    var heads =
        serve(socket ->
            respond(socket, chunked) + respond(socket, OK) + socket.getInputStream().read());
    assertEquals("b", get(reusing));
    assertEquals("body", get(reusing));
    reusing.close();
    assertTrue(heads.get(20, TimeUnit.SECONDS).endsWith("-1") && !heads.get().contains("close"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"closed", "reset", "unasked response", "closed in the request", "408"})
  void replacesAnIdleConnectionThatTheServerGaveUp(String ending) throws Exception {
    CompletableFuture<?> isIdle = new CompletableFuture<>();
    CompletableFuture<?> hasEnded = new CompletableFuture<>();
    Script first =
        socket -> {
          respond(socket, OK);
          isIdle.join();
          if (ending.equals("unasked response")) {
            socket.getOutputStream().write(OK.getBytes(StandardCharsets.UTF_8));
          } else if (ending.equals("reset")) {
            socket.setSoLinger(true, 0);
          } else if (!ending.equals("closed")) {
            hasEnded.complete(null);
            respond(socket, ending.equals("408") ? "HTTP/1.1 408 Timeout\r\n\r\n" : "");
          }
          return "";
        };
    var _ = serve(first).thenRun(() -> hasEnded.complete(null));
    assertEquals("body", get(reusing));
    isIdle.complete(null);
    hasEnded.get();
    var second = serve(socket -> respond(socket, OK.replace("body", "next")));
    assertEquals("next", get(reusing));
    second.get();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n\r\n",
        "HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\nbeyond the limit"
      })
  void closesAConnectionThatCannotBeReused(String response) throws Exception {
    var end = serve(socket -> respond(socket, response) + socket.getInputStream().read());
    get(reusing);
    assertTrue(end.get(20, TimeUnit.SECONDS).endsWith("-1"));
  }

  @Test
  void idleConnectionsAreBoundedAndKeptApartByOrigin() throws Exception {
    var older = new KeepAlivePool.Connection("http://a", new Socket(), new Socket());
    var newer = new KeepAlivePool.Connection("https://a", new Socket(), new Socket());
    KeepAlivePool small = new KeepAlivePool(1, 600_000);
    small.add(older);
    small.add(newer);
    assertTrue(older.tcp().isClosed());
    assertNull(small.take("http://a"));
    assertEquals(newer, small.take("https://a"));

    KeepAlivePool brief = new KeepAlivePool(1, 1);
    brief.add(newer);
    Await.until("the idle connection to close", Duration.ofSeconds(30), newer.tcp()::isClosed);
    assertNull(brief.take("https://a"));
  }

  @Test
  void readTimeoutAppliesAlone() {
    assertThrows(
        SocketTimeoutException.class,
        () -> get(new BlockingHttpClient(null, Timeouts.of(600_000, 50), 10, 1)));
  }

  @Test
  void silentOrRefusingAddressDoesNotHideTheNext() throws Exception {
    var refusing = new InetSocketAddress(server.getInetAddress(), FreePorts.free());
    var serving = (InetSocketAddress) server.getLocalSocketAddress();
    try (SilentAddress silent = new SilentAddress();
        Socket socket =
            new RequestSocket()
                .connect(List.of(silent.address(), refusing, serving), Proxy.NO_PROXY, 600_000)) {
      assertEquals(serving, socket.getRemoteSocketAddress());
    }
  }
}
