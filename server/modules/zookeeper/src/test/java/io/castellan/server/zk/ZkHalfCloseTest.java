package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.net.HalfClosingClient;
import io.castellan.server.tls.TestKeyStoreGenerator;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.GetData;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that a client that half-closes its socket after the last request receives every response,
 * on every port.
 */
class ZkHalfCloseTest {
  private static final int DATA_BYTES = 1_000_000;

  @TempDir private static Path directory;
  private static Path keys;
  private static TestZkServer server;

  @BeforeAll
  static void start() throws Exception {
    keys = TestKeyStoreGenerator.make(directory.resolve("server.p12"), "CN=server", "");
    Map<String, String> settings = new HashMap<>();
    for (String store : List.of("ssl.keyStore", "ssl.trustStore", "ssl.quorum.keyStore")) {
      settings.put(store + ".location", keys.toString());
      settings.put(store + ".password", TestKeyStoreGenerator.PASSWORD);
    }
    settings.put("ssl.clientAuth", "none");
    settings.put("client.portUnification", "true");
    settings.put("secureClientPort", "0");
    settings.put("secureClientPortAddress", "127.0.0.1");
    settings.put("admin.portUnification", "true");
    settings.put("admin.serverAddress", "127.0.0.1");
    settings.put("admin.serverPort", "0");
    settings.put("maxSessionTimeout", "60000");
    server = TestZkServer.start(directory.resolve("data"), settings);
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  /**
   * The client sends more requests than a connection may have outstanding, and the responses are
   * larger than the socket buffers.
   */
  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void respondsToAllPipelinedRequestsWhenClientHalfClosesMidFrame(HalfClosingClient client)
      throws Exception {
    int creates = 2100;
    int reads = 8;
    String path = "/" + client;
    ByteArrayOutputStream requests = new ByteArrayOutputStream();
    requests.writeBytes(connectRequest());
    int xid = 0;
    requests.writeBytes(
        request(
            ++xid,
            OpCode.CREATE,
            new Create.Request(path, new byte[DATA_BYTES], Acl.OPEN, 0)::write));
    for (int i = 0; i < creates; i++) {
      requests.writeBytes(
          request(
              ++xid,
              OpCode.CREATE,
              new Create.Request(path + "/" + i, new byte[0], Acl.OPEN, 0)::write));
    }
    for (int i = 0; i < reads; i++) {
      requests.writeBytes(request(++xid, OpCode.GET_DATA, new GetData.Request(path, false)::write));
    }
    requests.writeBytes(new byte[] {0, 0, 0, 9, 1});

    ByteBuf responses =
        Unpooled.wrappedBuffer(client.exchange(server.port(), keys, requests.toByteArray()));

    responses.skipBytes(responses.readInt()); // Skip the response to the connect request.
    for (int i = 1; i <= xid; i++) {
      ByteBuf response = responses.readSlice(responses.readInt());
      assertEquals(i, response.readInt());
      assertEquals(0, response.skipBytes(Long.BYTES).readInt(), "error code");
      if (i > 1 + creates) {
        assertEquals(DATA_BYTES, response.readInt());
      }
    }
    assertEquals(0, responses.readableBytes());
  }

  @ParameterizedTest
  @EnumSource
  void respondsToConnectRequestFollowedByHalfClose(HalfClosingClient client) throws Exception {
    ByteBuf response =
        Unpooled.wrappedBuffer(client.exchange(portFor(client), keys, connectRequest()));
    assertEquals(response.readableBytes() - Integer.BYTES, response.readInt());
    assertEquals(60_000, response.skipBytes(Integer.BYTES).readInt(), "session timeout");
  }

  @ParameterizedTest
  @EnumSource
  void respondsToFourLetterWordFollowedByHalfClose(HalfClosingClient client) throws Exception {
    assertEquals("imok", text(client, portFor(client), "ruok\n"));
    assertTrue(text(client, portFor(client), "mntr\n").contains("zk_server_state\tstandalone\n"));
  }

  /** Sends 200 pipelined requests, which is more than Netty's HTTP codec accepts at once. */
  @ParameterizedTest
  @EnumSource
  void respondsToAllPipelinedHttpRequestsWhenClientHalfClosesMidRequest(HalfClosingClient client)
      throws Exception {
    String requests = "GET /commands/ruok HTTP/1.1\r\n\r\n".repeat(200) + "GET /comm";
    String responses = text(client, adminPort(), requests);
    assertEquals(200, Pattern.compile("HTTP/1.1 200 OK").matcher(responses).results().count());
  }

  @ParameterizedTest
  @EnumSource
  void closesHalfClosedConnectionWithoutCompleteRequest(HalfClosingClient client) throws Exception {
    assertEquals("", text(client, adminPort(), "G"));
  }

  private static int adminPort() {
    return Objects.requireNonNull(server.adminAddress()).getPort();
  }

  private static int portFor(HalfClosingClient client) {
    return client == HalfClosingClient.PLAINTEXT ? server.port() : server.securePort();
  }

  private static String text(HalfClosingClient client, int port, String request) throws Exception {
    return new String(
        client.exchange(port, keys, request.getBytes(StandardCharsets.UTF_8)),
        StandardCharsets.UTF_8);
  }

  private static byte[] connectRequest() {
    return RawZkClient.frameOf(new Connect.Request(0, 0, 60_000, 0, new byte[16], false)::write);
  }

  private static byte[] request(int xid, OpCode op, Consumer<JuteWriter> body) {
    return RawZkClient.frameOf(writer -> {
      writer.writeInt(xid);
      writer.writeInt(op.code());
      body.accept(writer);
    });
  }
}
