package io.castellan.server.schemas.protobuf;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BigIntegerNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import io.castellan.server.schemas.DataPath;
import io.castellan.server.schemas.PayloadWriter;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Encodes the JSON that {@link ProtobufDecoder} returns. It also accepts Protobuf's own JSON, with
 * names in camel case and integers in quotes.
 */
final class ProtobufEncoder {
  private final DataPath path = new DataPath();

  private ProtobufEncoder() {}

  static byte[] encode(Descriptor type, JsonNode value) {
    return new ProtobufEncoder().message(type, value);
  }

  private byte[] message(Descriptor type, JsonNode value) {
    JsonNode json = WellKnownTypes.toFields(type, value, path);
    if (!json.isObject()) {
      throw path.expected("an object", json);
    }
    PayloadWriter out = new PayloadWriter(path);
    Set<String> used = new HashSet<>();
    Map<OneofDescriptor, String> chosen = new HashMap<>();
    // Generated code writes the fields in the order of their numbers, which matters for keys.
    List<FieldDescriptor> fields = new ArrayList<>(type.getFields());
    fields.sort(Comparator.comparingInt(FieldDescriptor::getNumber));
    for (FieldDescriptor field : fields) {
      // One field's name in camel case may be another's own.
      String name =
          json.has(field.getName()) || type.findFieldByName(field.getJsonName()) != null
              ? field.getName()
              : field.getJsonName();
      used.add(name);
      path.enter(name);
      JsonNode item = json.path(name);
      if (!item.isMissingNode()
          && (!item.isNull() || Symbols.typeName(field).equals("." + WellKnownTypes.VALUE))) {
        String other =
            field.getContainingOneof() == null
                ? null
                : chosen.put(field.getContainingOneof(), name);
        if (other != null) {
          throw path.error("it is in a oneof with " + other + ", so only one of them may be set");
        }
        writeField(field, item, out);
      } else if (field.isRequired()) {
        throw path.error("it is required, but missing");
      }
      path.leave();
    }
    for (Map.Entry<String, JsonNode> property : json.properties()) {
      if (!used.contains(property.getKey())) {
        path.enter(property.getKey());
        throw path.error(type.getFullName() + " has no such field");
      }
    }
    return out.toBytes();
  }

  private void writeField(FieldDescriptor field, JsonNode value, PayloadWriter out) {
    if (Symbols.isMap(field)) {
      writeMap(field, value, out);
    } else if (field.isRepeated()) {
      writeItems(field, value, out);
    } else {
      // Leaving out a default gives the bytes that generated code writes, which matters for keys.
      PayloadWriter single = new PayloadWriter(path);
      writeValue(field, value, single);
      byte[] bytes = single.toBytes();
      if (field.hasPresence() || !Arrays.equals(bytes, new byte[bytes.length])) {
        writeTag(field, field.getLiteType().getWireType(), out);
        out.bytes(bytes);
      }
    }
  }

  private void writeItems(FieldDescriptor field, JsonNode items, PayloadWriter out) {
    if (!items.isArray()) {
      throw path.expected("an array", items);
    }
    PayloadWriter packed = new PayloadWriter(path);
    for (int i = 0; i < items.size(); i++) {
      path.enter(i);
      if (field.isPacked()) {
        writeValue(field, items.get(i), packed);
      } else {
        writeTagged(field, items.get(i), out);
      }
      path.leave();
    }
    if (packed.size() > 0) {
      writeTag(field, RawMessage.DELIMITED, out);
      writeDelimited(packed.toBytes(), out);
    }
  }

  private void writeMap(FieldDescriptor field, JsonNode map, PayloadWriter out) {
    if (!map.isObject()) {
      throw path.expected("an object", map);
    }
    FieldDescriptor keyField = field.getMessageType().findFieldByNumber(1);
    for (Map.Entry<String, JsonNode> property : map.properties()) {
      String key = property.getKey();
      path.enter(key);
      boolean bool = keyField.getType() == FieldDescriptor.Type.BOOL && key.matches("true|false");
      PayloadWriter entry = new PayloadWriter(path);
      writeTagged(
          keyField, bool ? BooleanNode.valueOf(key.equals("true")) : TextNode.valueOf(key), entry);
      writeTagged(field.getMessageType().findFieldByNumber(2), property.getValue(), entry);
      writeTag(field, RawMessage.DELIMITED, out);
      writeDelimited(entry.toBytes(), out);
      path.leave();
    }
  }

  private void writeTagged(FieldDescriptor field, JsonNode value, PayloadWriter out) {
    writeTag(field, field.getLiteType().getWireType(), out);
    writeValue(field, value, out);
  }

  private void writeValue(FieldDescriptor field, JsonNode value, PayloadWriter out) {
    switch (field.getType()) {
      case INT32, INT64, UINT32, UINT64 -> out.varint(integer(field, value, out));
      case SINT32, SINT64 -> out.zigzag(integer(field, value, out));
      case FIXED32, SFIXED32 -> out.fixed32((int) integer(field, value, out));
      case FIXED64, SFIXED64 -> out.fixed64(integer(field, value, out));
      case FLOAT -> out.fixed32(Float.floatToIntBits(out.toFloat(value)));
      case DOUBLE -> out.fixed64(Double.doubleToLongBits(out.toDouble(value)));
      case BOOL -> out.varint(out.toBoolean(value) ? 1 : 0);
      case STRING -> writeDelimited(out.toUtf8(value), out);
      case BYTES -> writeDelimited(out.fromBase64(value), out);
      case ENUM ->
          out.varint(
              value.isNumber()
                  ? out.toInteger(value, Integer.SIZE, true)
                  : constant(field.getEnumType(), value));
      case MESSAGE -> writeDelimited(message(field.getMessageType(), value), out);
      case GROUP -> {
        out.bytes(message(field.getMessageType(), value));
        writeTag(field, RawMessage.END_GROUP, out);
      }
    }
  }

  private static long integer(FieldDescriptor field, JsonNode value, PayloadWriter out) {
    boolean quoted = value.isTextual() && value.textValue().matches("-?\\d{1,20}");
    boolean signed =
        switch (field.getType()) {
          case UINT32, UINT64, FIXED32, FIXED64 -> false;
          default -> true;
        };
    int bits = field.getJavaType() == FieldDescriptor.JavaType.INT ? Integer.SIZE : Long.SIZE;
    return out.toInteger(
        quoted ? BigIntegerNode.valueOf(new BigInteger(value.textValue())) : value, bits, signed);
  }

  private int constant(EnumDescriptor type, JsonNode value) {
    EnumValueDescriptor constant = type.findValueByName(value.asText());
    if (constant == null) {
      throw path.expectedOneOf(type.getValues().stream().map(EnumValueDescriptor::getName), value);
    }
    return constant.getNumber();
  }

  private static void writeTag(FieldDescriptor field, int wireType, PayloadWriter out) {
    out.varint((long) field.getNumber() << 3 | wireType);
  }

  private static void writeDelimited(byte[] bytes, PayloadWriter out) {
    out.varint(bytes.length);
    out.bytes(bytes);
  }
}
