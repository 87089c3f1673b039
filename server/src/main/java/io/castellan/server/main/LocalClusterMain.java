package io.castellan.server.main;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.tool.localcluster.LocalLayout;
import io.castellan.server.tool.localcluster.LocalSupervisor;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.FileSystemException;
import java.util.List;

/** The main class of {@code castellan run --cluster} and {@code --ensemble}. */
public final class LocalClusterMain {
  private static final int EXIT_FAILED = 1;
  private static final int EXIT_USAGE = 2;
  private static final int EXIT_SIGNAL = 143;

  private LocalClusterMain() {}

  /** Takes bin/, the number of words in a server's Java command, those words, and the options. */
  public static void main(String[] arguments) throws InterruptedException {
    List<String> args = List.of(arguments);
    int options = 2 + Integer.parseInt(args.get(1));
    var terminal =
        new Terminal(
            System.in, stream(FileDescriptor.out), stream(FileDescriptor.err), false, false);
    try {
      LocalLayout layout = LocalLayout.parse(args.subList(options, args.size()));
      var supervisor = new LocalSupervisor(layout, args.subList(2, options), args.get(0), terminal);
      if (layout.node() == 0) {
        runUntilSignal(supervisor);
      } else {
        supervisor.printCommand(layout.node());
      }
    } catch (ConfigException | IOException e) {
      terminal.notice(String.valueOf(e instanceof FileSystemException ? e : e.getMessage()));
      // The shutdown hook would replace the exit code.
      Runtime.getRuntime().halt(e instanceof ConfigException ? EXIT_USAGE : EXIT_FAILED);
    }
  }

  private static void runUntilSignal(LocalSupervisor supervisor)
      throws IOException, InterruptedException {
    Runnable stop =
        () -> {
          supervisor.stop();
          Runtime.getRuntime().halt(EXIT_SIGNAL); // After Ctrl-C too.
        };
    Runtime.getRuntime().addShutdownHook(new Thread(stop, "cluster-shutdown-hook"));
    try {
      supervisor.run();
    } finally {
      supervisor.stop();
    }
  }

  private static PrintStream stream(FileDescriptor descriptor) {
    return new PrintStream(new FileOutputStream(descriptor), true, UTF_8);
  }
}
