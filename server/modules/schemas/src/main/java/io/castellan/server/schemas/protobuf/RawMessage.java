package io.castellan.server.schemas.protobuf;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.FloatNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.castellan.server.schemas.DataPath;
import io.castellan.server.schemas.InvalidDataException;
import io.castellan.server.schemas.PayloadReader;
import io.castellan.server.schemas.SchemaLimits;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Protobuf's wire format without a schema. It loads none of the Protobuf libraries. */
public final class RawMessage {
  static final int MAX_FIELD_NUMBER = (1 << 29) - 1;

  static final int VARINT = 0;
  static final int FIXED64 = 1;
  static final int DELIMITED = 2;
  static final int START_GROUP = 3;
  static final int END_GROUP = 4;
  static final int FIXED32 = 5;

  private RawMessage() {}

  /** Returns a message's fields by number, if the bytes are a message with at least one. */
  public static Optional<JsonNode> decode(ByteBuffer bytes) {
    return tryMessage(bytes, new DataPath());
  }

  /** As {@link #decode}, for bytes that start with Confluent's message indexes. */
  public static Optional<JsonNode> decodeIndexed(ByteBuffer payload) {
    PayloadReader in = new PayloadReader(payload, new DataPath());
    return readIndexes(in) == null ? Optional.empty() : decode(in.slice(in.remaining()));
  }

  /** Reads the path to a message in its file. Returns null if the bytes are not one. */
  static @Nullable List<Integer> readIndexes(PayloadReader in) {
    try {
      long count = in.zigzag();
      if (count < 0 || count > SchemaLimits.MAX_DEPTH) {
        return null;
      }
      List<Integer> indexes = new ArrayList<>();
      while (indexes.size() < count) {
        long index = in.zigzag();
        if (index < 0 || index > SchemaLimits.MAX_SCHEMA_CHARS) {
          return null;
        }
        indexes.add((int) index);
      }
      return count == 0 ? List.of(0) : indexes;
    } catch (InvalidDataException e) {
      return null;
    }
  }

  /** Reads a tag, which is a field's number and, in the low three bits, its wire type. */
  static long readTag(PayloadReader in, DataPath path) {
    long tag = in.varint();
    if (tag >>> 3 == 0 || tag >>> 3 > MAX_FIELD_NUMBER) {
      throw path.error((tag >>> 3) + " is not a valid field number");
    }
    return tag;
  }

  /** Reads a group whose start tag has been read, and returns its fields. */
  static ByteBuffer readGroup(int number, PayloadReader in, DataPath path) {
    PayloadReader ahead = in.copy();
    int depth = 1;
    while (true) {
      path.count(1);
      int length = in.remaining() - ahead.remaining();
      long tag = readTag(ahead, path);
      switch ((int) tag & 7) {
        case VARINT -> ahead.varint();
        case FIXED64 -> ahead.fixed64();
        case FIXED32 -> ahead.fixed32();
        case DELIMITED -> ahead.slice(ahead.varint());
        case START_GROUP -> depth++;
        case END_GROUP -> depth--;
        default -> throw path.error("the wire type " + (tag & 7) + " is not supported");
      }
      if (depth == 0) {
        ByteBuffer fields = in.slice(length);
        if (in.varint() >>> 3 != number) {
          throw path.error("the group ends with another number");
        }
        return fields;
      }
    }
  }

  /** Reads a field of unknown type into {@code message}. One that repeats becomes an array. */
  static void readField(long tag, PayloadReader in, DataPath path, ObjectNode message) {
    String number = Long.toString(tag >>> 3);
    path.enter(number);
    JsonNode value =
        switch ((int) tag & 7) {
          case VARINT -> LongNode.valueOf(in.varint());
          case FIXED64 -> guess(in.fixed64());
          case FIXED32 -> guess(in.fixed32());
          case DELIMITED -> guess(in.slice(in.varint()), path);
          default -> throw path.error("the wire type " + (tag & 7) + " is not supported");
        };
    path.leave();
    JsonNode earlier = message.get(number);
    if (earlier instanceof ArrayNode array) {
      array.add(value);
    } else {
      message.set(number, earlier == null ? value : message.arrayNode().add(earlier).add(value));
    }
  }

  private static Optional<JsonNode> tryMessage(ByteBuffer bytes, DataPath path) {
    int depth = path.depth();
    PayloadReader in = new PayloadReader(bytes, path);
    ObjectNode message = JsonNodeFactory.instance.objectNode();
    try {
      do {
        readField(readTag(in, path), in, path, message);
      } while (in.remaining() > 0);
      return Optional.of(message);
    } catch (InvalidDataException e) {
      path.unwind(depth);
      return Optional.empty();
    }
  }

  /**
   * The bits of a usual integer are, as a floating-point number, extremely small or not a number.
   */
  private static JsonNode guess(long bits) {
    double number = Double.longBitsToDouble(bits);
    return isUsual(number) ? DoubleNode.valueOf(number) : LongNode.valueOf(bits);
  }

  private static JsonNode guess(int bits) {
    float number = Float.intBitsToFloat(bits);
    return isUsual(number) ? FloatNode.valueOf(number) : IntNode.valueOf(bits);
  }

  private static JsonNode guess(ByteBuffer bytes, DataPath path) {
    // A message usually starts with a small tag, which is a control character.
    boolean controls =
        IntStream.range(0, bytes.remaining()).map(bytes::get).anyMatch(b -> b >= 0 && b < ' ');
    Optional<JsonNode> guess =
        controls
            ? tryMessage(bytes, path).or(() -> tryText(bytes, path))
            : tryText(bytes, path).or(() -> tryMessage(bytes, path));
    return guess.orElseGet(() ->
        TextNode.valueOf(
            StandardCharsets.US_ASCII.decode(Base64.getEncoder().encode(bytes)).toString()));
  }

  private static Optional<JsonNode> tryText(ByteBuffer bytes, DataPath path) {
    try {
      String text = new PayloadReader(bytes, path).text(bytes.remaining());
      return text.chars().allMatch(c -> c >= ' ' || Character.isWhitespace(c))
          ? Optional.of(TextNode.valueOf(text))
          : Optional.empty();
    } catch (InvalidDataException e) {
      return Optional.empty();
    }
  }

  private static boolean isUsual(double number) {
    return Math.abs(number) > 1e-9 && Math.abs(number) < 1e15;
  }
}
