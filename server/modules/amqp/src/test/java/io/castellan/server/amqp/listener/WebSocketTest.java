package io.castellan.server.amqp.listener;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqp.EchoFrontEnd;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.frontend.ClientKind;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.util.NetUtil;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WebSocketTest {
  private static final int TEXT = 0x81;
  private static final int BINARY = 0x82;
  private static final int CLOSE = 0x88;
  private static final String REQUEST =
      """
      GET /ws?a=b HTTP/1.1\r
      Host: localhost\r
      Connection: Upgrade\r
      Upgrade: WebSocket\r
      Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r
      Sec-WebSocket-Version: 13\r
      Origin: http://localhost:3000\r
      Sec-WebSocket-Protocol: v10.stomp, v12.stomp, mqttv3.1\r
      \r
      """;

  private static MemoryCluster cluster;

  private record WebFrame(int type, String payload) {}

  @BeforeAll
  static void start(@TempDir Path root) throws Exception {
    cluster = new MemoryCluster(root).withFrontEnds((plugin, broker) -> new EchoFrontEnd());
    cluster.start(
        1,
        Map.of(
            "RABBITMQ_ENABLED_PLUGINS", "rabbitmq_web_mqtt,rabbitmq_web_stomp",
            "mqtt.listeners.tcp", "none",
            "stomp.listeners.tcp", "none",
            "web_mqtt.tcp.ip", "127.0.0.1",
            "web_mqtt.tcp.port", "0",
            "web_mqtt.max_connections", "1",
            "web_stomp.tcp.ip", "127.0.0.1",
            "web_stomp.tcp.port", "0"));
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void upgradesAndSendsOnlyValidUtf8AsText() throws Exception {
    try (WebPeer peer = new WebPeer(ClientKind.WEB_STOMP, REQUEST + frame(BINARY, "early"))) {
      assertTrue(peer.response.contains("Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"));
      assertTrue(peer.response.contains("Protocol: v12.stomp\r\n"));
      assertEquals(new WebFrame(TEXT, "early"), peer.read());
      peer.send(frame(0x02, "ÿ") + frame(0x89, "ping") + frame(0x80, "rest"));
      assertEquals(new WebFrame(BINARY, "ÿ"), peer.read());
      assertEquals(new WebFrame(0x8a, "ping"), peer.read());
      assertEquals(new WebFrame(TEXT, "rest"), peer.read());
      peer.send(frame(CLOSE, "\003é"));
      peer.assertClosed(1001);
    }
  }

  @Test
  void passesOnEveryByteHoweverFramesAreSplit() throws Exception {
    Random random = new Random(1);
    try (WebPeer peer = new WebPeer(ClientKind.WEB_STOMP, REQUEST)) {
      for (int size : List.of(1, 125, 126, 1025, 65_535, 65_536, 3_000_000, 7)) {
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        String payload = new String(bytes, ISO_8859_1);
        String frames = frame(BINARY, payload) + frame(BINARY, "") + frame(BINARY, "end");
        for (int from = 0, to; from < frames.length(); from = to) {
          to = Math.min(frames.length(), from + 1 + random.nextInt(from + 1));
          peer.send(frames.substring(from, to));
        }
        StringBuilder echo = new StringBuilder();
        while (echo.length() < size) {
          echo.append(peer.read().payload());
        }
        assertTrue(payload.contentEquals(echo), size + " bytes");
        assertEquals("end", peer.read().payload());
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "false, 82ff0000000000100000, 1009",
    "true, 82ff0000000010000000, 1009",
    "true, 82ffffffffffffffffff, 1009",
    "true, 820161, 1002",
    "true, 838000000000, 1002"
  })
  void closesAtABadHeader(boolean logsIn, String header, int code) throws Exception {
    try (WebPeer peer = new WebPeer(ClientKind.WEB_STOMP, REQUEST)) {
      if (logsIn) {
        peer.send(frame(TEXT, "login"));
        peer.read();
      }
      peer.send(new String(HexFormat.of().parseHex(header), ISO_8859_1));
      peer.assertClosed(code);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/ws, /mqtt, 404",
    "mqttv3.1, chat, 400",
    "Upgrade:, X:, 426",
    ": 13, : 99, 426",
    "-Key, -Other, 400",
    "GET, POST, 400",
    "HTTP/1.1, nonsense, 400"
  })
  void refusesOtherRequests(String from, String to, int status) throws Exception {
    try (WebPeer peer = new WebPeer(ClientKind.WEB_MQTT, REQUEST.replace(from, to))) {
      assertTrue(peer.response.startsWith("HTTP/1.1 " + status), peer.response);
      assertTrue(new String(peer.in.readAllBytes(), ISO_8859_1).startsWith("Web MQTT: "));
    }
  }

  @Test
  void mqttHasBinaryFramesAndItsConnectionLimit() throws Exception {
    try (WebPeer peer = new WebPeer(ClientKind.WEB_MQTT, REQUEST + frame(BINARY, "a"));
        WebPeer second = new WebPeer(ClientKind.WEB_MQTT, REQUEST)) {
      assertTrue(second.response.startsWith("HTTP/1.1 503"), second.response);
      assertEquals(new WebFrame(BINARY, "a"), peer.read());
      peer.send(frame(TEXT, "a"));
      peer.assertClosed(1003);
    }
    cluster
        .server(1)
        .transport()
        .eventLoops()
        .forEach(loop -> loop.submit(() -> {}).syncUninterruptibly());
    try (WebPeer third = new WebPeer(ClientKind.WEB_MQTT, REQUEST)) {
      assertTrue(third.response.contains("Protocol: mqttv3.1\r\n"), third.response);
    }
  }

  @Test
  void foreignPageGetsTheRefusalAndThenACloseFrame() throws Exception {
    String request = REQUEST.replace("localhost:3000", "other.example");
    try (WebPeer peer = new WebPeer(ClientKind.WEB_STOMP, request + frame(TEXT, "login"))) {
      assertEquals(new WebFrame(TEXT, "bye"), peer.read());
      peer.assertClosed(1000);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, http://localhost:3000, 127.0.0.1:15675, true, true",
    "::1, http://[::1], localhost, true, true",
    "127.0.0.1, http://rebound.example, rebound.example:15675, true, false",
    "127.0.0.1, https://my_host:15675, my_host:15675, false, true",
    "127.0.0.1, http://other.example, localhost, false, false",
    "127.0.0.1, http://localhost.other.example, localhost, true, false",
    "127.0.0.1, http://127.0.0.1.other.example, localhost, true, false",
    "127.0.0.1, null, localhost, true, false",
    "127.0.0.1, https://app.example, localhost, true, true",
    "127.0.0.1, http://app.example, localhost, true, false",
    "192.0.2.1, http://rebound.example, rebound.example:15675, true, false",
    "192.0.2.1, https://mq.example, MQ.example:15675, false, true",
    "192.0.2.1, http://192.0.2.2, 192.0.2.2:15675, true, true",
    "192.0.2.1, http://[2001:db8::1], [2001:db8::1]:15675, true, true",
    "192.0.2.1, http://192.0.2.3, 192.0.2.2:15675, true, false",
    "192.0.2.1, http://localhost:3000, 127.0.0.1:15675, true, true",
    "192.0.2.1, http://localhost:3000, mq.example, true, false",
    "192.0.2.1, file://, '', true, false"
  })
  void tellsOwnOriginsFromForeignOnes(
      String peer, String origin, String host, boolean browser, boolean own) {
    HttpHeaders headers = new DefaultHttpHeaders().add("Origin", origin).add("Host", host);
    if (browser) {
      headers.add("User-Agent", "Mozilla/5.0");
    }
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(peer);
    assertEquals(
        own ? null : origin,
        WebOrigins.foreign(headers::get, address, false, List.of("https://app.example")));
    assertEquals(null, WebOrigins.foreign(headers::get, address, false, List.of("*")));
  }

  @Test
  void tlsProvesTheServersName() {
    HttpHeaders headers =
        new DefaultHttpHeaders()
            .add("Origin", "https://mq.example")
            .add("User-Agent", "Mozilla/5.0");
    InetAddress peer = NetUtil.createInetAddressFromIpAddressString("192.0.2.1");
    assertEquals(
        null, WebOrigins.foreign(headers.set("Host", "mq.example")::get, peer, true, List.of()));
    assertEquals(
        "https://mq.example",
        WebOrigins.foreign(headers.set("Host", "other.example")::get, peer, true, List.of()));
  }

  /** Returns a client's frame, with a character for each byte. */
  private static String frame(int type, String payload) {
    int size = payload.length();
    ByteBuffer out = ByteBuffer.allocate(size + 14).put((byte) type);
    if (size < 126) {
      out.put((byte) (0x80 | size));
    } else if (size < 65_536) {
      out.put((byte) 0xfe).putShort((short) size);
    } else {
      out.put((byte) 0xff).putLong(size);
    }
    out.putInt(0x01020304);
    for (int i = 0; i < size; i++) {
      out.put((byte) (payload.charAt(i) ^ (i % 4 + 1)));
    }
    return new String(out.array(), 0, out.position(), ISO_8859_1);
  }

  private static final class WebPeer implements AutoCloseable {
    final Socket socket = new Socket();
    final DataInputStream in;
    String response = "";

    WebPeer(ClientKind kind, String request) throws IOException {
      socket.connect(cluster.server(1).addresses(kind).get(0));
      socket.setSoTimeout(30_000);
      socket.setTcpNoDelay(true);
      in = new DataInputStream(socket.getInputStream());
      send(request);
      while (!response.endsWith("\r\n\r\n")) {
        response += (char) in.readUnsignedByte();
      }
    }

    void send(String bytes) throws IOException {
      socket.getOutputStream().write(bytes.getBytes(ISO_8859_1));
    }

    WebFrame read() throws IOException {
      int type = in.readUnsignedByte();
      int length = in.readUnsignedByte();
      int size =
          length < 126 ? length : length == 126 ? in.readUnsignedShort() : (int) in.readLong();
      return new WebFrame(type, new String(in.readNBytes(size), ISO_8859_1));
    }

    void assertClosed(int code) throws IOException {
      assertEquals("8802%04x".formatted(code), HexFormat.of().formatHex(in.readAllBytes()));
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }
}
