package io.castellan.server.amqp.management;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Definition.Parameter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Imports the definitions files that the configuration names. */
final class BootDefinitions {
  /** The global parameter of {@code definitions.skip_if_unchanged}. */
  static final String HASH = "imported_definition_hash_value";

  private static final Logger log = LoggerFactory.getLogger(BootDefinitions.class);

  private BootDefinitions() {}

  static void load(AmqpBroker broker) throws IOException {
    List<Path> files = new ArrayList<>();
    for (Path path : broker.config().definitions()) {
      files.addAll(Files.isDirectory(path) ? list(path) : List.of(path));
    }
    Parameter hash =
        broker.config().skipsUnchangedDefinitions() && !files.isEmpty() ? hash(files) : null;
    if (hash != null && hash.equals(broker.definitions().get(hash.key()))) {
      log.info("Skipped the definitions, which have not changed files={}", files);
      return;
    }
    for (Path file : files) {
      try {
        DefinitionImporter.run(broker, Files.readAllBytes(file), null);
        log.info("Imported definitions file={}", file);
      } catch (IOException | ApiException | AmqpException e) {
        // Without the cause, whose message may quote a password.
        throw new IOException(
            "Cannot import the definitions in " + file + ": " + ManagementJson.describe(e));
      }
    }
    if (hash != null) {
      DefinitionWriter.put(broker, hash);
    }
  }

  /** RabbitMQ imports every file, whatever its name. A README or an editor's file is left out. */
  private static List<Path> list(Path directory) throws IOException {
    List<Path> files = new ArrayList<>();
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path file : entries.filter(Files::isRegularFile).sorted().toList()) {
        if (!Files.isHidden(file)
            && (file.toString().endsWith(".json") || ManagementJson.startsWithObject(file))) {
          files.add(file);
        } else {
          log.warn("Skipped a definitions file that is hidden or not JSON file={}", file);
        }
      }
    }
    if (files.isEmpty()) {
      log.warn(
          "The definitions are a directory without files. Docker creates one if the file to mount does not exist path={}",
          directory);
    }
    return files;
  }

  private static Parameter hash(List<Path> files) throws IOException {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      for (Path file : files) {
        digest.update(Files.readAllBytes(file));
      }
      return new Parameter("", "", HASH, '"' + HexFormat.of().formatHex(digest.digest()) + '"');
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }
}
