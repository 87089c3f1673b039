package io.castellan.server.tool.clienttools;

import eu.maveniverse.maven.mima.context.ContextOverrides;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The main class that installs the jars of Apache's command-line tools or regenerates their lock
 * files. It is run by {@code castellan tools}, and by a tool's launcher script the first time that
 * the tool is used. The scripts pass {@code install DIRECTORY LOCK_FILE...} or {@code lock
 * LOCK_FILE...}, after validating the user's command line. All output goes to standard error, so
 * that it does not mix with the tool's own output.
 */
final class ClientToolsMain {
  private static final String SETTINGS_VARIABLE = "CASTELLAN_MAVEN_SETTINGS";

  private ClientToolsMain() {}

  public static void main(String[] arguments) {
    try {
      run(arguments[0], List.of(arguments).subList(1, arguments.length));
    } catch (ClientToolsException e) {
      report(String.valueOf(e.getMessage()));
      System.exit(e.exitCode());
    } catch (IOException e) {
      report("cannot access a lock file: " + e + ". Check that it exists and its permissions");
      System.exit(1);
    }
  }

  private static void run(String command, List<String> arguments)
      throws IOException, ClientToolsException {
    try (MavenClient maven = MavenClient.open(settings(), System.getenv())) {
      if (command.equals("install")) {
        Path directory = Path.of(arguments.get(0)).toAbsolutePath();
        ClientToolJarInstaller installer =
            new ClientToolJarInstaller(directory, maven, ClientToolsMain::report);
        for (String file : arguments.subList(1, arguments.size())) {
          installer.install(DependencyLockFile.read(Path.of(file)));
        }
      } else {
        for (String file : arguments) {
          DependencyLockFile lock = DependencyLockFile.read(Path.of(file));
          List<ChecksumPinnedJar> jars = maven.resolve(lock);
          lock.rewrite(jars);
          report("pinned " + jars.size() + " jars in " + file);
        }
      }
    }
  }

  private static ContextOverrides.Builder settings() throws ClientToolsException {
    String file = System.getenv().getOrDefault(SETTINGS_VARIABLE, "");
    if (file.isEmpty()) {
      return ContextOverrides.create();
    }
    if (!Files.isRegularFile(Path.of(file)) || !Files.isReadable(Path.of(file))) {
      throw ClientToolsException.invalidInput(
          "the Maven settings file %s is missing or not readable. Correct --settings or %s"
              .formatted(file, SETTINGS_VARIABLE));
    }
    return ContextOverrides.create().withUserSettingsXmlOverride(Path.of(file).toAbsolutePath());
  }

  private static void report(String message) {
    System.err.println("castellan: " + message);
  }
}
