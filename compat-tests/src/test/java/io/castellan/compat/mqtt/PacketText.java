package io.castellan.compat.mqtt;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An MQTT packet as a line of words. It shares no code with the server's codec, and also writes
 * what the standard forbids.
 *
 * <pre>
 * connect client=ID [resume] [user=U] [password=P] [keep-alive=S] [will TOPIC PAYLOAD ...]
 * connack CODE [present]
 * publish TOPIC PAYLOAD [qos=N] [retain] [dup] [id=N]
 * subscribe FILTER[,qos=N][,no-local][,retain-as-published][,retain-handling=N]... id=N
 * puback [CODE] id=N
 * bytes HEX...
 * </pre>
 *
 * <p>A property is {@code name=value}. {@code ''} is the empty string, and {@code %ff} a byte.
 */
record PacketText(List<String> words) {
  private static final List<String> TYPES =
      List.of(
          "reserved",
          "connect",
          "connack",
          "publish",
          "puback",
          "pubrec",
          "pubrel",
          "pubcomp",
          "subscribe",
          "suback",
          "unsubscribe",
          "unsuback",
          "pingreq",
          "pingresp",
          "disconnect",
          "auth");

  private enum Format {
    BYTE,
    SHORT,
    INT,
    VARINT,
    STRING,
    PAIR
  }

  private enum Property {
    PAYLOAD_FORMAT(1, Format.BYTE),
    EXPIRY(2, Format.INT),
    CONTENT_TYPE(3, Format.STRING),
    RESPONSE_TOPIC(8, Format.STRING),
    CORRELATION(9, Format.STRING),
    SUBSCRIPTION_ID(11, Format.VARINT),
    SESSION_EXPIRY(17, Format.INT),
    ASSIGNED_ID(18, Format.STRING),
    SERVER_KEEP_ALIVE(19, Format.SHORT),
    AUTH_METHOD(21, Format.STRING),
    REQUEST_PROBLEM(23, Format.BYTE),
    DELAY(24, Format.INT),
    REQUEST_RESPONSE(25, Format.BYTE),
    REASON(31, Format.STRING),
    RECEIVE_MAXIMUM(33, Format.SHORT),
    ALIAS_MAXIMUM(34, Format.SHORT),
    ALIAS(35, Format.SHORT),
    MAXIMUM_QOS(36, Format.BYTE),
    RETAIN_AVAILABLE(37, Format.BYTE),
    PROPERTY(38, Format.PAIR),
    MAXIMUM_SIZE(39, Format.INT),
    WILDCARDS_AVAILABLE(40, Format.BYTE),
    IDS_AVAILABLE(41, Format.BYTE),
    SHARED_AVAILABLE(42, Format.BYTE);

    final int id;
    final Format format;
    final String prefix = name().toLowerCase(Locale.ROOT).replace('_', '-') + "=";

    Property(int id, Format format) {
      this.id = id;
      this.format = format;
    }

    static Optional<Property> of(String word) {
      return Stream.of(values()).filter(property -> word.startsWith(property.prefix)).findAny();
    }
  }

  static PacketText of(String line) {
    return new PacketText(List.of(line.strip().split(" +", -1)));
  }

  String type() {
    return words.get(0);
  }

  boolean has(String flag) {
    return words.contains(flag);
  }

  Optional<String> value(String key) {
    return words.stream()
        .filter(word -> word.startsWith(key + "="))
        .map(word -> word.substring(key.length() + 1))
        .findFirst();
  }

  int number(String key) {
    return value(key).map(Integer::parseInt).orElse(0);
  }

  /** Returns the reason codes. */
  List<Integer> codes() {
    return words.stream().filter(word -> word.matches("\\d+")).map(Integer::valueOf).toList();
  }

  PacketText withDefault(String key, Object value) {
    return value(key).isPresent() ? this : of(this + " " + key + "=" + value);
  }

  PacketText without(String key) {
    return new PacketText(words.stream().filter(word -> !word.startsWith(key + "=")).toList());
  }

  @Override
  public String toString() {
    return String.join(" ", words);
  }

  /** Returns a client's packet for a protocol level: 3, 4 or 5. Only 5 has properties. */
  byte[] encode(int level) {
    ByteBuf body = Unpooled.buffer();
    int flags = type().matches("pubrel|(un)?subscribe") ? 2 : 0;
    switch (type()) {
      case "bytes" -> {
        return HexFormat.of().parseHex(String.join("", words.subList(1, words.size())));
      }
      case "connect" -> writeConnect(body, level);
      case "publish" -> {
        flags = bit("dup", 8) | number("qos") << 1 | bit("retain", 1);
        writeString(body, words.get(1));
        if (number("qos") > 0) {
          body.writeShort(number("id"));
        }
        writeProperties(body, level);
        body.writeBytes(bytes(words.get(2)));
      }
      case "subscribe", "unsubscribe" -> writeFilters(body, level);
      default -> {
        if (type().startsWith("pub")) {
          body.writeShort(number("id"));
        }
        if (level == 5 && !codes().isEmpty()) {
          writeProperties(body.writeByte(codes().get(0)), level);
        }
      }
    }
    ByteBuf packet = Unpooled.buffer().writeByte(TYPES.indexOf(type()) << 4 | flags);
    writeVarint(packet, body.readableBytes());
    return ByteBufUtil.getBytes(packet.writeBytes(body));
  }

  private void writeConnect(ByteBuf out, int level) {
    int split = has("will") ? words.indexOf("will") : words.size();
    PacketText will = new PacketText(words.subList(split, words.size()));
    writeString(out, level == 3 ? "MQIsdp" : "MQTT");
    out.writeByte(level);
    out.writeByte(
        (value("user").isPresent() ? 128 : 0)
            | (value("password").isPresent() ? 64 : 0)
            | bit("retain", 32)
            | number("qos") << 3
            | bit("will", 4)
            | (has("resume") ? 0 : 2));
    out.writeShort(number("keep-alive"));
    new PacketText(words.subList(0, split)).writeProperties(out, level);
    writeString(out, value("client").orElseThrow());
    if (has("will")) {
      will.writeProperties(out, level);
      writeString(out, will.words.get(1));
      writeString(out, will.words.get(2));
    }
    value("user").ifPresent(user -> writeString(out, user));
    value("password").ifPresent(password -> writeString(out, password));
  }

  private void writeFilters(ByteBuf out, int level) {
    writeProperties(out.writeShort(number("id")), level);
    for (String word : words.subList(1, words.size())) {
      PacketText filter = of(word.replace(',', ' '));
      if (!filter.type().contains("=")) {
        writeString(out, filter.type());
        int options =
            filter.bit("no-local", 4)
                | filter.bit("retain-as-published", 8)
                | filter.number("retain-handling") << 4;
        if (type().equals("subscribe")) {
          out.writeByte(filter.number("qos") | (level == 5 ? options : 0));
        }
      }
    }
  }

  private void writeProperties(ByteBuf out, int level) {
    if (level == 5) {
      ByteBuf all = Unpooled.buffer();
      for (String word : words) {
        Property.of(word)
            .ifPresent(key -> writeProperty(all, key, word.substring(key.prefix.length())));
      }
      writeVarint(out, all.readableBytes());
      out.writeBytes(all);
    }
  }

  private static void writeProperty(ByteBuf out, Property property, String value) {
    out.writeByte(property.id);
    switch (property.format) {
      case BYTE -> out.writeByte(Integer.parseInt(value));
      case SHORT -> out.writeShort(Integer.parseInt(value));
      case INT -> out.writeInt(Integer.parseUnsignedInt(value));
      case VARINT -> writeVarint(out, Integer.parseInt(value));
      case STRING -> writeString(out, value);
      case PAIR -> Stream.of(value.split(":", 2)).forEach(part -> writeString(out, part));
    }
  }

  private int bit(String flag, int value) {
    return has(flag) ? value : 0;
  }

  private static void writeString(ByteBuf out, String word) {
    byte[] bytes = bytes(word);
    out.writeShort(bytes.length).writeBytes(bytes);
  }

  private static void writeVarint(ByteBuf out, int value) {
    int rest = value;
    for (; rest > 127; rest >>= 7) {
      out.writeByte(rest | 128);
    }
    out.writeByte(rest);
  }

  private static byte[] bytes(String word) {
    return URLDecoder.decode(word.replace("''", "").replace("+", "%2b"), ISO_8859_1)
        .getBytes(ISO_8859_1);
  }

  /** Reads a server's packet. Its properties are in the order of their ids. */
  static PacketText read(DataInputStream socket, int level) throws IOException {
    int header = socket.readUnsignedByte();
    byte[] body = new byte[readVarint(socket)];
    socket.readFully(body);
    ByteBufInputStream in = new ByteBufInputStream(Unpooled.wrappedBuffer(body));
    String type = TYPES.get(header >> 4);
    List<String> words = new ArrayList<>(List.of(type));
    switch (type) {
      case "pingresp" -> {}
      case "connack" -> {
        boolean present = in.readBoolean();
        words.add(in.readUnsignedByte() + (present ? " present" : ""));
        words.addAll(readProperties(in, level));
      }
      case "publish" -> {
        int qos = (header >> 1) & 3;
        words.add(readString(in));
        words.add(qos > 0 ? "qos=" + qos + " id=" + in.readUnsignedShort() : "");
        words.add((header & 1) != 0 ? "retain" : "");
        words.add((header & 8) != 0 ? "dup" : "");
        words.addAll(readProperties(in, level));
        words.add(2, word(in.readAllBytes()));
      }
      case "suback", "unsuback" -> {
        words.add("id=" + in.readUnsignedShort());
        words.addAll(readProperties(in, level));
        while (in.available() > 0) {
          words.add(Integer.toString(in.readUnsignedByte()));
        }
      }
      default -> {
        words.add(type.startsWith("pub") ? "id=" + in.readUnsignedShort() : "");
        words.add(level == 5 && in.available() > 0 ? Integer.toString(in.readUnsignedByte()) : "0");
        words.addAll(readProperties(in, level));
      }
    }
    if (in.available() > 0) {
      throw new AssertionError(words + " ends with " + word(in.readAllBytes()));
    }
    return of(String.join(" ", words));
  }

  private static List<String> readProperties(ByteBufInputStream in, int level) throws IOException {
    List<String> words = new ArrayList<>();
    int length = level == 5 && in.available() > 0 ? readVarint(in) : 0;
    int rest = in.available() - length;
    while (in.available() > rest) {
      int id = in.readByte();
      Property property =
          Stream.of(Property.values()).filter(p -> p.id == id).findAny().orElseThrow();
      words.add(
          property.prefix
              + switch (property.format) {
                case BYTE -> in.readUnsignedByte();
                case SHORT -> in.readUnsignedShort();
                case INT -> Integer.toUnsignedString(in.readInt());
                case VARINT -> readVarint(in);
                case STRING -> readString(in);
                case PAIR -> readString(in) + ":" + readString(in);
              });
    }
    // The order of user properties is significant, but that of subscription ids is not.
    words.sort(
        Comparator.comparing((String word) -> Property.of(word).orElseThrow())
            .thenComparing(word -> word.startsWith(Property.SUBSCRIPTION_ID.prefix) ? word : ""));
    return words;
  }

  private static int readVarint(DataInput in) throws IOException {
    int first = in.readUnsignedByte();
    return first < 128 ? first : (first & 127) | readVarint(in) << 7;
  }

  private static String readString(ByteBufInputStream in) throws IOException {
    return word(in.readNBytes(in.readUnsignedShort()));
  }

  private static String word(byte[] bytes) {
    StringBuilder word = new StringBuilder();
    for (byte b : bytes) {
      if (b > ' ' && b != '%' && b != 127) {
        word.append((char) b);
      } else {
        word.append('%').append(HexFormat.of().toHexDigits(b));
      }
    }
    return word.isEmpty() ? "''" : word.toString();
  }
}
