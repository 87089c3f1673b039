package io.castellan.server.command.records;

import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.ops.records.RecordText;
import io.castellan.server.ops.schemas.RegistryClient;
import io.castellan.server.schemas.SchemaLimits;
import io.castellan.server.schemas.SchemaReference;
import io.castellan.server.schemas.SchemaText;
import io.castellan.server.schemas.SchemaType;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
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
    try (InputStream in = file.equals("-") ? terminal.in() : new FileInputStream(file)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    } catch (IOException e) {
      throw new ConfigException("Cannot read " + e.getMessage());
    }
    String text = bytes.length > MAX_BYTES ? null : RecordText.utf8(bytes, true);
    if (text == null || text.isBlank()) {
      throw new ConfigException(file + " is empty, too large for a schema, or not UTF-8");
    }
    return new SchemaText(
        chosen,
        text.charAt(0) == 0xfeff ? text.substring(1) : text,
        references.stream().map(each -> reference(each, registry)).toList());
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
