package io.castellan.server.tls;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The options that a TLS client offers in its first message (RFC 8446, 4.1.2), as IANA codes.
 *
 * @param limitsRecordSize whether the client asks for a maximum fragment length (RFC 6066)
 * @param serverName the host name that the client asks for (SNI), or empty
 */
record ClientHello(
    Set<Integer> versions,
    Set<Integer> cipherSuites,
    Set<Integer> groups,
    Set<Integer> signatureSchemes,
    boolean limitsRecordSize,
    String serverName) {
  static final int TLS_1_2 = 0x0303;
  static final int TLS_1_3 = 0x0304;

  private static final int RECORD_HEADER_BYTES = 5;
  private static final int MAX_RECORD_BYTES = 16 * 1024;
  private static final int HANDSHAKE_RECORD = 22;
  private static final int CLIENT_HELLO = 1;
  private static final int RANDOM_BYTES = 32;

  private static final int SERVER_NAME = 0;
  private static final int MAX_FRAGMENT_LENGTH = 1;
  private static final int SUPPORTED_GROUPS = 10;
  private static final int SIGNATURE_ALGORITHMS = 13;
  private static final int SUPPORTED_VERSIONS = 43;

  /** Returns whether a connection's input so far is only the beginning of a handshake record. */
  static boolean isIncomplete(ByteBuf input) {
    if (input.getByte(input.readerIndex()) != HANDSHAKE_RECORD) {
      return false;
    }
    if (input.readableBytes() < RECORD_HEADER_BYTES) {
      return true;
    }
    int length = input.getUnsignedShort(input.readerIndex() + 3);
    return length <= MAX_RECORD_BYTES && input.readableBytes() < RECORD_HEADER_BYTES + length;
  }

  /**
   * Parses the first record of a connection without consuming it. Returns null unless that record
   * holds a whole ClientHello with extensions.
   */
  static @Nullable ClientHello parse(ByteBuf input) {
    try {
      ByteBuf in = input.slice();
      if (in.readByte() != HANDSHAKE_RECORD) {
        return null;
      }
      ByteBuf body = in.skipBytes(Short.BYTES).readSlice(in.readUnsignedShort());
      return body.readByte() == CLIENT_HELLO
          ? parseMessage(body.readSlice(body.readUnsignedMedium()))
          : null;
    } catch (IndexOutOfBoundsException truncated) {
      return null;
    }
  }

  private static ClientHello parseMessage(ByteBuf in) {
    Set<Integer> versions = Set.of(in.readUnsignedShort());
    in.skipBytes(RANDOM_BYTES);
    in.skipBytes(in.readUnsignedByte()); // Skip the ClientHello's session id.
    Set<Integer> cipherSuites = readCodes(in, in.readUnsignedShort());
    in.skipBytes(in.readUnsignedByte()); // Skip the ClientHello's compression methods.
    Set<Integer> groups = Set.of();
    Set<Integer> signatureSchemes = Set.of();
    boolean limitsRecordSize = false;
    String serverName = "";
    ByteBuf extensions = in.readSlice(in.readUnsignedShort());
    while (extensions.isReadable()) {
      int type = extensions.readUnsignedShort();
      ByteBuf data = extensions.readSlice(extensions.readUnsignedShort());
      switch (type) {
        case SERVER_NAME -> {
          data.skipBytes(Short.BYTES + 1); // The length of the list, and the type of its only name.
          serverName = data.readSlice(data.readUnsignedShort()).toString(StandardCharsets.US_ASCII);
        }
        case MAX_FRAGMENT_LENGTH -> limitsRecordSize = true;
        case SUPPORTED_GROUPS -> groups = readCodes(data, data.readUnsignedShort());
        case SIGNATURE_ALGORITHMS -> signatureSchemes = readCodes(data, data.readUnsignedShort());
        case SUPPORTED_VERSIONS -> versions = readCodes(data, data.readUnsignedByte());
        default -> {}
      }
    }
    return new ClientHello(
        versions, cipherSuites, groups, signatureSchemes, limitsRecordSize, serverName);
  }

  private static Set<Integer> readCodes(ByteBuf in, int bytes) {
    ByteBuf list = in.readSlice(bytes);
    Set<Integer> codes = new HashSet<>();
    while (list.isReadable()) {
      codes.add(list.readUnsignedShort());
    }
    return codes;
  }
}
