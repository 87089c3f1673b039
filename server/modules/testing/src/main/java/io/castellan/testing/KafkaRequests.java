package io.castellan.testing;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** Sends single requests to a plaintext listener, encoded and decoded by Apache's classes. */
public final class KafkaRequests {
  private KafkaRequests() {}

  /** Sends a request on a new connection to 127.0.0.1, and returns the body of the response. */
  public static <R extends ApiMessage> R send(
      int port, ApiMessage request, int version, Class<R> responseType, Duration timeout)
      throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) timeout.toMillis());
      socket.getOutputStream().write(frame(request, version));
      DataInputStream in = new DataInputStream(socket.getInputStream());
      byte[] response = new byte[in.readInt()];
      in.readFully(response);
      return responseType.cast(
          AbstractResponse.parseResponse(ByteBuffer.wrap(response), header(request, version))
              .data());
    }
  }

  /** Returns a request with its length and header. */
  public static byte[] frame(ApiMessage request, int version) {
    RequestHeader header = header(request, version);
    ByteBuffer bytes =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
    int size = bytes.remaining();
    return ByteBuffer.allocate(Integer.BYTES + size).putInt(size).put(bytes).array();
  }

  private static RequestHeader header(ApiMessage request, int version) {
    return new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "tests", 1);
  }
}
