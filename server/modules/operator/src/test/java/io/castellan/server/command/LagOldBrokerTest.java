package io.castellan.server.command;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ResponseHeader;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.kafka.protocol.message.DescribeGroups;
import io.castellan.kafka.protocol.message.DescribeShareGroupOffsets;
import io.castellan.kafka.protocol.message.ListGroups;
import io.castellan.kafka.protocol.message.ListOffsets;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.cli.CommandRunner;
import io.castellan.server.cli.Terminal;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the lag tool against a broker that has share groups but cannot report their lag. */
class LagOldBrokerTest {
  private static final short SHARE_OFFSETS = ApiKey.DESCRIBE_SHARE_GROUP_OFFSETS.id();

  private ServerSocket server;
  private final List<ApiVersions.Response.ApiVersion> supportedApis =
      new CopyOnWriteArrayList<>(
          List.of(
              upTo(ApiKey.METADATA, 5),
              upTo(ApiKey.LIST_GROUPS, 1),
              upTo(ApiKey.DESCRIBE_GROUPS, 1),
              upTo(ApiKey.OFFSET_FETCH, 3),
              upTo(ApiKey.LIST_OFFSETS, 2)));

  @BeforeEach
  void start() throws IOException {
    server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
    Thread broker = new Thread(this::serve, "old-broker");
    broker.setDaemon(true);
    broker.start();
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  @Test
  void computesShareGroupLagFromStartOffsetOnOldBroker() throws Exception {
    supportedApis.add(upTo(ApiKey.DESCRIBE_SHARE_GROUP_OFFSETS, 0));
    assertEquals("0 GROUP TOPIC LAG/a-share t 6/consumer t 3", runTool());
  }

  @Test
  void skipsOnlyShareGroupsWhenDescribeShareGroupOffsetsIsUnsupported() throws Exception {
    assertEquals(
        "1 GROUP TOPIC LAG/consumer t 3/castellan: lag unavailable for group a-share:"
            + " UNSUPPORTED_VERSION",
        runTool());
  }

  @Test
  @Timeout(30)
  void watchEndsWhenItsReaderHasGone() {
    Terminal terminal = Terminal.silent();
    terminal.out().close();
    var arguments = List.of("--bootstrap-server", "127.0.0.1:" + server.getLocalPort(), "--watch");
    assertEquals(0, CommandRunner.run(new LagCommand(), arguments, terminal, Map.of()));
  }

  private static ApiVersions.Response.ApiVersion upTo(ApiKey api, int maxVersion) {
    return new ApiVersions.Response.ApiVersion(api.id(), (short) 0, (short) maxVersion);
  }

  private String runTool() throws Exception {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    int exitCode =
        CommandRunner.run(
            new LagCommand(),
            List.of("--bootstrap-server", "127.0.0.1:" + server.getLocalPort()),
            new Terminal(InputStream.nullInputStream(), out, out, false, false),
            Map.of());
    String text = bytes.toString(StandardCharsets.UTF_8).strip();
    return exitCode + " " + text.replaceAll("\\R", "/").replaceAll(" +", " ");
  }

  private void serve() {
    while (!server.isClosed()) {
      try (Socket socket = server.accept()) {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        DataOutputStream out = new DataOutputStream(socket.getOutputStream());
        while (handleRequest(in, out)) {
          // Keep handling requests until the connection should be closed.
        }
      } catch (IOException disconnected) {
        // The client has disconnected, so go on to accept the next connection.
      }
    }
  }

  /**
   * Handles one request and returns whether to keep the connection. Like Apache Kafka, it
   * disconnects on an unsupported version.
   */
  private boolean handleRequest(DataInputStream in, DataOutputStream out) throws IOException {
    ByteBuffer request = ByteBuffer.wrap(in.readNBytes(in.readInt()));
    ApiKey api = requireNonNull(ApiKey.forId(request.getShort()));
    short version = request.getShort();
    if (api.id() == SHARE_OFFSETS && version > 0) {
      return false;
    }
    ByteBuf responseBytes = Unpooled.buffer();
    new ResponseHeader(request.getInt()).write(responseBytes, api.responseHeaderVersion(version));
    // The timestamp ends a ListOffsets request for one partition; -2 asks for the log start.
    boolean asksForStart = request.getLong(request.limit() - Long.BYTES) == -2;
    write(responseFor(api, asksForStart ? 0 : 10), version, responseBytes);
    out.writeInt(responseBytes.readableBytes());
    responseBytes.readBytes(out, responseBytes.readableBytes());
    out.flush();
    return true;
  }

  // The cast is safe, because Java records are final and the response's runtime class is therefore
  // exactly R.
  @SuppressWarnings("unchecked")
  private static <R extends Record> void write(R response, int version, ByteBuf out) {
    Codecs.interpreted().of((Class<R>) response.getClass(), version).write(response, out);
  }

  private Record responseFor(ApiKey api, long listedOffset) {
    return switch (api) {
      case API_VERSIONS ->
          new ApiVersions.Response((short) 0, supportedApis, 0, List.of(), -1, List.of(), false);
      case METADATA -> metadata();
      case DESCRIBE_GROUPS -> new DescribeGroups.Response(0, List.of());
      case LIST_GROUPS ->
          new ListGroups.Response(
              0,
              (short) 0,
              List.of(
                  new ListGroups.Response.ListedGroup("a-share", "share", "", ""),
                  new ListGroups.Response.ListedGroup("consumer", "consumer", "", "")));
      case DESCRIBE_SHARE_GROUP_OFFSETS ->
          new DescribeShareGroupOffsets.Response(
              0,
              List.of(
                  new DescribeShareGroupOffsets.Response.Group(
                      "a-share",
                      List.of(
                          new DescribeShareGroupOffsets.Response.Topic(
                              "t",
                              Uuid.ZERO,
                              List.of(
                                  new DescribeShareGroupOffsets.Response.Partition(
                                      0, 4, 0, -1, (short) 0, null)))),
                      (short) 0,
                      null)));
      case OFFSET_FETCH ->
          new OffsetFetch.Response(
              0,
              List.of(
                  new OffsetFetch.Response.Topic(
                      "t", List.of(new OffsetFetch.Response.Partition(0, 7, -1, null, (short) 0)))),
              (short) 0,
              List.of());
      case LIST_OFFSETS ->
          new ListOffsets.Response(
              0,
              List.of(
                  new ListOffsets.Response.TopicResponse(
                      "t",
                      List.of(
                          new ListOffsets.Response.PartitionResponse(
                              0, (short) 0, List.of(), -1, listedOffset, -1)))));
      default -> throw new IllegalStateException(api.toString());
    };
  }

  private Metadata.Response metadata() {
    return new Metadata.Response(
        0,
        List.of(new Metadata.Response.Broker(0, "127.0.0.1", server.getLocalPort(), null)),
        null,
        0,
        List.of(
            new Metadata.Response.Topic(
                (short) 0,
                "t",
                Uuid.ZERO,
                false,
                List.of(
                    new Metadata.Response.Partition(
                        (short) 0, 0, 0, -1, List.of(0), List.of(0), List.of())),
                Integer.MIN_VALUE)),
        Integer.MIN_VALUE,
        (short) 0);
  }
}
