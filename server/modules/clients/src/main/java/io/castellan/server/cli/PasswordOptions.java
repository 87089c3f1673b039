package io.castellan.server.cli;

import io.castellan.server.config.ConfigException;
import io.castellan.server.logging.LogMessageEscaper;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The ways to give a command a password. None puts it into the process list. */
public final class PasswordOptions {
  private static final int MAX_BYTES = 16 << 10;

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description = "Read the password from this file")
  @Nullable Path file;

  @Option(
      names = "--password-stdin",
      arity = "0",
      description = "Read the password from standard input")
  boolean stdin;

  public boolean isGiven() {
    return file != null || stdin;
  }

  /**
   * Returns the password without the line breaks after it. Without an option, it asks on the
   * terminal.
   */
  public String read(Terminal terminal, String user) throws IOException {
    if (file != null && stdin) {
      throw new ConfigException("Give either --password-file or --password-stdin");
    } else if (file != null) {
      return read(file, "The file of --password-file", terminal::notice);
    }
    return checked(
        stdin && !terminal.interactive() ? line(terminal.in()) : ask(terminal, user),
        terminal::notice);
  }

  /** Returns the password in a file, which an error calls by the description. */
  public static String read(Path file, String description, Consumer<String> warnings) {
    try (InputStream in = Files.newInputStream(file)) {
      return checked(line(in), warnings);
    } catch (IOException e) { // Its message has the name, which may be the password itself.
      throw new ConfigException(description + " does not exist or cannot be read");
    }
  }

  private static String checked(String password, Consumer<String> warnings) {
    if (!password.matches("[^\\r\\n\\x00\\ufffd]+")) {
      throw new ConfigException("The password must be one line of UTF-8 text, and not empty");
    } else if (password.isBlank()) {
      throw new ConfigException("The password has only spaces");
    } else if (password.matches(
        "(?s)[\\h\\u200b].*|.*[\\h\\u200b]")) { // Windows' echo writes the space before the >.
      warnings.accept("The password starts or ends with a space, which is part of it");
    }
    return password;
  }

  private static String line(InputStream in) throws IOException {
    byte[] bytes = in.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw new ConfigException("The password is longer than " + MAX_BYTES + " bytes");
    }
    // PowerShell writes UTF-16, with a byte order mark.
    boolean isUtf16 = bytes.length >= 2 && (bytes[0] & 0xff) + (bytes[1] & 0xff) == 0xfe + 0xff;
    return new String(bytes, isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8)
        .replaceAll("^\\ufeff|[\\r\\n][\\s\\x1a]*+\\z", "");
  }

  private static String ask(Terminal terminal, String user) {
    Console console = terminal.interactive() && terminal.displayed() ? System.console() : null;
    if (console == null) {
      throw new ConfigException("Without a terminal, give --password-file or --password-stdin");
    }
    char[] typed = console.readPassword("Password for %s: ", LogMessageEscaper.escape(user));
    return typed == null ? "" : new String(typed);
  }
}
