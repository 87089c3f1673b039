package io.castellan.server.schemas.protobuf;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import io.castellan.server.schemas.DataPath;
import io.castellan.server.schemas.Direction;
import io.castellan.server.schemas.Incompatibility;
import io.castellan.server.schemas.InvalidDataException;
import io.castellan.server.schemas.ParsedSchema;
import io.castellan.server.schemas.PayloadReader;
import io.castellan.server.schemas.PayloadWriter;
import io.castellan.server.schemas.SchemaJson;
import io.castellan.server.schemas.SchemaType;
import io.castellan.server.schemas.TagEditor;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A Protobuf schema: one .proto file, which may declare several messages. */
public final class ProtobufSchema implements ParsedSchema {
  private final ProtoFileElement element;
  private final FileDescriptor file;
  private final String canonical;

  private ProtobufSchema(ProtoFile parsed) {
    element = parsed.element();
    file = parsed.descriptor();
    canonical = ProtoPrinter.canonical(element);
  }

  /**
   * Parses .proto text, or a FileDescriptorProto in base64.
   *
   * @param references the text of each file that it may import, by path
   */
  public static ParsedSchema parse(String text, Map<String, String> references) {
    return new ProtobufSchema(new ProtoLinker(references).link("default", text));
  }

  @Override
  public SchemaType type() {
    return SchemaType.PROTOBUF;
  }

  @Override
  public String canonical() {
    return canonical;
  }

  @Override
  public String normalized() {
    return ProtoPrinter.normalized(element, new Symbols(file));
  }

  @Override
  public String withoutExtensions() {
    return ProtoPrinter.withoutExtensions(element);
  }

  @Override
  public boolean hasField(String name) {
    return file.getMessageTypes().stream().anyMatch(type -> type.findFieldByName(name) != null);
  }

  @Override
  public String retag(TagEditor editor) {
    return ProtoTags.retag(element, editor);
  }

  @Override
  public String serialized() {
    return Base64.getEncoder()
        .encodeToString(DescriptorBuilder.complete(element, file).toByteArray());
  }

  @Override
  public String pretty() {
    return canonical;
  }

  @Override
  public List<String> messageNames() {
    return Symbols.messages(file).stream().map(Descriptor::getFullName).toList();
  }

  @Override
  public List<Incompatibility> checkReads(ParsedSchema writer, Direction direction) {
    return ProtobufCompatibility.check(file, ((ProtobufSchema) writer).file, direction);
  }

  @Override
  public @Nullable String messageName(ByteBuffer payload) {
    Body body = body(payload);
    return body == null ? null : body.type().getFullName();
  }

  @Override
  public JsonNode decode(ByteBuffer payload) {
    Body body = body(payload);
    if (body == null) {
      throw new InvalidDataException("The record's message indexes name no message of the schema");
    }
    return ProtobufDecoder.decode(body.type(), body.bytes());
  }

  @Override
  public byte[] encode(String json, @Nullable String messageName) {
    Descriptor message =
        Symbols.messages(file).stream()
            .filter(candidate -> messageName == null || candidate.getFullName().equals(messageName))
            .findFirst()
            .orElseThrow(() ->
                new InvalidDataException(
                    "The schema has no message" + (messageName == null ? "" : " " + messageName)));
    Deque<Integer> indexes = new ArrayDeque<>();
    for (Descriptor type = message; type != null; type = type.getContainingType()) {
      indexes.addFirst(type.getIndex());
    }
    if (indexes.size() == 1 && message.getIndex() == 0) {
      indexes.clear();
    }
    PayloadWriter out = new PayloadWriter(new DataPath());
    out.zigzag(indexes.size());
    indexes.forEach(out::zigzag);
    out.bytes(ProtobufEncoder.encode(message, SchemaJson.parseInput(json)));
    return out.toBytes();
  }

  private record Body(Descriptor type, ByteBuffer bytes) {}

  private @Nullable Body body(ByteBuffer payload) {
    PayloadReader in = new PayloadReader(payload, new DataPath());
    List<Integer> indexes = RawMessage.readIndexes(in);
    Descriptor message = indexes == null ? null : find(indexes);
    if (message != null) {
      return new Body(message, in.slice(in.remaining()));
    }
    // KafkaJS's client writes no indexes, and uses the first message.
    boolean bare = !payload.hasRemaining() || RawMessage.decode(payload).isPresent();
    return bare && !file.getMessageTypes().isEmpty()
        ? new Body(file.getMessageTypes().get(0), payload)
        : null;
  }

  private @Nullable Descriptor find(List<Integer> indexes) {
    Descriptor message = null;
    for (int index : indexes) {
      List<Descriptor> choices =
          message == null ? file.getMessageTypes() : message.getNestedTypes();
      if (index >= choices.size()) {
        return null;
      }
      message = choices.get(index);
    }
    return message;
  }
}
