package io.castellan.server.main;

import io.castellan.server.cli.CommandRunner;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.env.OriginTrackedProperties;
import io.castellan.server.config.env.ServerConfigFromEnvVars;
import io.castellan.server.logging.LogMessageEscaper;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.server.tool.storagetool.StorageTool;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.Slf4JLoggerFactory;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The main class of the {@code castellan} commands that are not servers, and of {@code
 * kafka-storage.sh}. It sets up the process's streams and logging for the tool that the first
 * argument names.
 */
public final class KafkaTools {
  private static final int EXIT_USAGE = 2;

  private static final int BUFFER_BYTES = 64 << 10;

  /** The commands whose output is data. The others report their progress, line by line. */
  private static final Set<String> BUFFERED =
      Set.of("topic", "group", "user", "acl", "schema", "consume");

  /** The commands that run parts of a server, which log some failures instead of throwing them. */
  private static final Set<String> LOGGING =
      Set.of("storage", "migrate", "init", "mirror", "backup", "restore", "remote-orphans");

  /** The commands that send too few requests to make up for unpacking epoll's library. */
  private static final Set<String> BRIEF = Set.of("topic", "group", "lag", "user", "acl", "health");

  private KafkaTools() {}

  /** Runs the Kafka tool that the first argument names, and exits with that tool's exit code. */
  public static void main(String[] arguments) throws InterruptedException {
    List<String> words = arguments.length == 0 ? List.of("none") : List.of(arguments);
    boolean displayed = Boolean.getBoolean("castellan.stdout.terminal");
    StandardOutput output = new StandardOutput();
    var out =
        new PrintStream(
            new BufferedOutputStream(output, BUFFER_BYTES),
            displayed || !BUFFERED.contains(words.get(0)),
            StandardCharsets.UTF_8);
    var err =
        new PrintStream(new FileOutputStream(FileDescriptor.err), false, StandardCharsets.UTF_8);
    var terminal =
        new Terminal(
            standardInput(), out, err, Boolean.getBoolean("castellan.stdin.terminal"), displayed);
    System.setOut(err); // No log line or library may write into the data.
    if (!LOGGING.contains(words.get(0))
        && System.getProperty("castellan.log.level", "ERROR").equals("ERROR")) {
      skipLogging();
    }
    if (BRIEF.contains(words.get(0))) {
      System.getProperties().putIfAbsent("castellan.transport", "nio");
    }
    // picocli would search every jar for Groovy, and load JDBC.
    System.setProperty("picocli.disable.closures", "true");
    System.setProperty("picocli.converters.excludes", "java.sql.*");
    int exitCode = run(words, terminal);
    out.flush();
    IOException loss = output.loss();
    if (loss != null) {
      terminal.notice("Cannot write to standard output: " + loss.getMessage());
      exitCode = Math.max(exitCode, CommandRunner.EXIT_FAILURE);
    }
    System.exit(exitCode);
  }

  private static InputStream standardInput() {
    if (!Boolean.getBoolean("castellan.stdin.closed")) {
      return System.in;
    }
    return new InputStream() {
      @Override
      public int read() throws IOException {
        throw new IOException("standard input is closed");
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        return read();
      }
    };
  }

  private static int run(List<String> words, Terminal terminal) throws InterruptedException {
    for (int i = 0; i < words.size(); i++) {
      if (words.get(i).indexOf(0xfffd) >= 0) { // The JVM has replaced what it could not decode.
        terminal.notice(
            "Argument %d is not valid in this locale's encoding, %s. Write it in UTF-8, and set LC_ALL=C.UTF-8"
                .formatted(i + 1, System.getProperty("sun.jnu.encoding")));
        return EXIT_USAGE;
      }
    }
    return switch (words.get(0)) {
      case "storage" ->
          StorageTool.run(words.subList(1, words.size()), terminal.out(), terminal.err());
      case "env-config" -> printBrokerConfig(terminal.out(), terminal.err());
      default -> CommandTree.run(words, terminal, System.getenv());
    };
  }

  /** A client reports its own failures, so it need not wait for Logback to start. */
  private static void skipLogging() {
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    System.setProperty("slf4j.internal.verbosity", "WARN");
    // Netty would otherwise look for another logging library.
    InternalLoggerFactory.setDefaultFactory(Slf4JLoggerFactory.INSTANCE);
  }

  /** Prints the broker's variables as a server.properties, for the image's configure script. */
  private static int printBrokerConfig(PrintStream out, PrintStream err) {
    try {
      OriginTrackedProperties broker =
          ServerConfigFromEnvVars.read(System.getenv(), List.of(), Map.of(), Path.of("/")).broker();
      out.print(broker == null ? "" : broker.toPropertiesText());
      return 0;
    } catch (ConfigException e) {
      err.println(LogMessageEscaper.escape(String.valueOf(e.getMessage())));
      return EXIT_USAGE;
    }
  }
}
