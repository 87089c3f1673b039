package io.castellan.server.command.records;

import com.fasterxml.jackson.databind.JsonNode;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.ops.records.RecordText;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.schemas.InvalidSchemaException;
import io.castellan.server.schemas.SchemaJson;
import io.castellan.server.schemas.SchemaLimits;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.SchemaType;
import java.io.BufferedInputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that propose a schema for a subject. */
final class SchemaFileOptions {
  private static final Pattern REFERENCE = Pattern.compile("([^=]+)=(.+?)(?::(\\d{1,9}|latest))?");
  private static final Pattern KEYWORD =
      Pattern.compile(
          "\\$.+|type|properties|items|required|definitions|(all|any|one)Of|enum|const|not|if"
              + "|(additional|pattern|unevaluated|min|max)Properties|propertyNames"
              + "|(additional|prefix|unevaluated|unique|min|max)Items|contains"
              + "|dependencies|dependent(Required|Schemas)|pattern|(min|max)Length"
              + "|minimum|maximum|exclusiveM(in|ax)imum|multipleOf");
  private static final int MAX_BYTES = 4 * SchemaLimits.MAX_SCHEMA_CHARS;

  @Parameters(index = "0", paramLabel = "SUBJECT", description = "A subject, such as orders-value")
  String subject = "";

  @Parameters(index = "1", paramLabel = "FILE", description = "The schema, or - for standard input")
  String file = "";

  @Option(
      names = "--type",
      paramLabel = "TYPE",
      description = "avro, protobuf or json (default: by the ending .avsc, .proto or .json)")
  @Nullable SchemaType type;

  @Option(
      names = "--reference",
      paramLabel = "NAME=SUBJECT[:VERSION]",
      description = "A schema that this one imports by that name. May be repeated")
  List<String> references = new ArrayList<>();

  SchemaText read(Terminal terminal, Supplier<RegistryClient> registry) {
    RecordOptions.refuseIf(
        subject.isEmpty() || !subject.equals(subject.strip()),
        "The subject is empty, or has white space around it");
    SchemaType chosen =
        type != null
            ? type
            : switch (file.substring(file.lastIndexOf('.') + 1).toLowerCase(Locale.ROOT)) {
              case "avsc", "avro" -> SchemaType.AVRO;
              case "proto" -> SchemaType.PROTOBUF;
              case "json" -> SchemaType.JSON;
              default ->
                  throw new ConfigException(
                      "The file's name does not tell the schema's type. Add --type avro, protobuf or json");
            };
    byte[] bytes;
    // FileInputStream's own readNBytes asks for the position, which a pipe does not have.
    try (InputStream in =
        file.equals("-") ? terminal.in() : new BufferedInputStream(new FileInputStream(file))) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    } catch (IOException e) {
      throw new ConfigException(
          "Cannot read " + (file.equals("-") ? "the input: " : "") + e.getMessage());
    }
    String text = bytes.length > MAX_BYTES ? null : decode(bytes);
    if (text == null || text.isBlank()) {
      throw new ConfigException(file + " is empty, too large for a schema, or not UTF-8");
    }
    if (type == null && chosen == SchemaType.JSON) {
      checkJsonSchema(text);
    }
    return new SchemaText(
        chosen, text, references.stream().map(each -> reference(each, registry)).toList());
  }

  /** Reads UTF-8, or UTF-16 with a byte order mark, as PowerShell writes it. */
  private static @Nullable String decode(byte[] bytes) {
    int mark = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
    String text =
        mark == 0xfeff || mark == 0xfffe
            ? new String(bytes, StandardCharsets.UTF_16)
            : RecordText.utf8(bytes, true);
    if (text == null || text.indexOf(0) >= 0) {
      return null;
    }
    // Only a line feed ends a comment, so the first one would hide the rest of the file.
    return (text.contains("\n") ? text : text.replace('\r', '\n')).replaceFirst("^\\ufeff", "");
  }

  /** JSON Schema ignores unknown keywords, so almost any JSON is a schema that checks nothing. */
  private void checkJsonSchema(String text) {
    JsonNode root;
    try {
      root = SchemaJson.parseSchema(text);
    } catch (InvalidSchemaException e) {
      return; // The registry says why.
    }
    RecordOptions.refuseIf(
        root.isArray() || root.path("type").asText().matches("record|enum|fixed"),
        file + " seems to be an Avro schema. Add --type avro");
    RecordOptions.refuseIf(
        root.path("schema").isTextual(),
        file + " has the schema as a string in the field \"schema\". Give the schema itself");
    RecordOptions.refuseIf(
        !root.isEmpty()
            && root.propertyStream().noneMatch(each -> KEYWORD.matcher(each.getKey()).matches()),
        file
            + " has none of JSON Schema's usual keywords. If it is a JSON Schema, add --type json");
  }

  private static SchemaReference reference(String text, Supplier<RegistryClient> registry) {
    Matcher parts = REFERENCE.matcher(text);
    RecordOptions.refuseIf(
        !parts.matches(), "--reference must be NAME=SUBJECT or NAME=SUBJECT:VERSION");
    return new SchemaReference(
        parts.group(1),
        parts.group(2),
        registry.get().version(parts.group(2), version(parts.group(3))).version());
  }

  /** Returns the number of a version, or null for the latest. */
  static @Nullable Integer version(@Nullable String text) {
    if (text == null || text.equals("latest")) {
      return null;
    }
    RecordOptions.refuseIf(
        !text.matches("[1-9]\\d{0,8}"), "A version is a number from 1, or latest");
    return Integer.valueOf(text);
  }
}
