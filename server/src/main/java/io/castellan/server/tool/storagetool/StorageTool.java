package io.castellan.server.tool.storagetool;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ServerPropertiesParser;
import io.castellan.server.config.kraft.KraftDataDirectoryContents;
import io.castellan.server.config.kraft.KraftMetaProperties;
import io.castellan.server.config.kraft.KraftProperties;
import io.castellan.server.config.kraft.StandaloneController;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.storage.StorageException;
import io.castellan.server.tool.storagetool.StorageToolOptions.Option;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Implements {@code kafka-storage.sh} with the options, output and exit codes of Apache Kafka's
 * tool, which exits with 1 for every error.
 */
public final class StorageTool {
  private static final int EXIT_FAILURE = 1;

  private static final String USAGE =
      """
      usage: kafka-storage.sh random-uuid
             kafka-storage.sh format -c FILE -t ID [OPTION]...
             kafka-storage.sh info -c FILE
             kafka-storage.sh version-mapping [-r VERSION]
             kafka-storage.sh feature-dependencies -f NAME=LEVEL...

        random-uuid           Print a new cluster id
        format                Prepare the directories of a KRaft node (optional: the first start
                              formats empty directories itself)
        info                  Show which of the directories are formatted
        version-mapping       Show the default feature levels of a release
        feature-dependencies  Show what a feature level requires

        -c, --config FILE               The server.properties
        -t, --cluster-id ID             The cluster id, the same for all nodes
        -g, --ignore-formatted          Skip formatted directories instead of failing
        -S, --add-scram CREDENTIAL      Add a user to the new cluster (repeatable), for example
                                        'SCRAM-SHA-256=[name=alice,password=alice-secret]'
        -s, --standalone                Make this controller the only voter
        -I, --initial-controllers LIST  The voters, as id@host:port:directory-id,...
        -N, --no-initial-controllers    For a controller that joins a running quorum
        -r, --release-version VERSION   The metadata.version, such as 3.9 or 4.0-IV3
        -f, --feature NAME=LEVEL        A feature's first level (repeatable)

      Exit codes: 0 success, 1 failure.
      """;

  private StorageTool() {}

  /** Runs a {@code kafka-storage.sh} command and returns its exit code. */
  public static int run(List<String> arguments, PrintStream out, PrintStream err) {
    if (arguments.isEmpty()) {
      err.print(USAGE);
      return EXIT_FAILURE;
    }
    try {
      return run(arguments.get(0), arguments.subList(1, arguments.size()), out, err);
    } catch (ConfigException | StorageException e) {
      err.println(e.getMessage());
    } catch (InvalidPathException e) {
      err.println("--config: " + ConfigException.describe(e));
    }
    return EXIT_FAILURE;
  }

  private static int run(String command, List<String> arguments, PrintStream out, PrintStream err) {
    Set<Option> allowed =
        switch (command) {
          case "format" -> EnumSet.allOf(Option.class);
          case "info" -> EnumSet.of(Option.HELP, Option.CONFIG);
          case "version-mapping" -> EnumSet.of(Option.HELP, Option.RELEASE_VERSION);
          case "feature-dependencies" -> EnumSet.of(Option.HELP, Option.FEATURE);
          case "random-uuid", "-h", "--help" -> EnumSet.of(Option.HELP);
          default ->
              throw StorageToolOptions.usageError(
                  "invalid choice: '"
                      + command
                      + "' (choose from 'info', 'format', 'version-mapping', 'feature-dependencies', 'random-uuid')");
        };
    StorageToolOptions options = new StorageToolOptions(arguments, allowed);
    if (command.startsWith("-") || options.has(Option.HELP)) {
      out.print(USAGE);
    } else if (command.equals("random-uuid")) {
      out.println(UuidGenerator.next());
    } else if (command.equals("version-mapping")) {
      FeatureOptions.printMapping(options, out);
    } else if (command.equals("feature-dependencies")) {
      FeatureOptions.printDependencies(options, out);
    } else if (command.equals("format")) {
      ConfiguredNode node = load(options);
      new StorageFormatter(node.keys(), node.isImplied(), options).format(out, err);
    } else {
      return info(load(options).keys(), out);
    }
    return 0;
  }

  /**
   * A node as its file describes it.
   *
   * @param isImplied whether the KRaft keys come from {@link StandaloneController}
   */
  private record ConfiguredNode(KraftProperties keys, boolean isImplied) {}

  private static ConfiguredNode load(StorageToolOptions options) {
    return ServerPropertiesParser.load(
        Path.of(options.required(Option.CONFIG)),
        List.of(),
        settings -> {
          if (ServerPropertiesParser.isKraftStyle(settings)) {
            return new ConfiguredNode(KraftProperties.of(settings), false);
          }
          boolean isOffered = StandaloneController.isOffered(settings);
          if (!StandaloneController.isFormatted(settings)) {
            if (!isOffered || !options.has(Option.STANDALONE)) {
              throw new ConfigException(
                  "process.roles is not set, so the file is for a broker in ZooKeeper mode, whose"
                      + " directories need no formatting"
                      + (isOffered
                          ? ". For one node in KRaft mode, format with --standalone"
                          : ""));
            }
            KraftProperties.directories(settings).forEach(StorageTool::requireUnused);
          }
          return new ConfiguredNode(KraftProperties.of(StandaloneController.addTo(settings)), true);
        });
  }

  private static void requireUnused(Path directory) {
    if (Files.exists(directory.resolve(KraftMetaProperties.FILE))) {
      throw new ConfigException(
          directory
              + " already holds a broker's data, which formatting would hide. Start the broker as"
              + " before, convert it with castellan migrate --to kraft, or set log.dirs to an empty"
              + " directory");
    }
  }

  private static int info(KraftProperties node, PrintStream out) {
    List<Path> found = node.directories().stream().filter(Files::isDirectory).sorted().toList();
    if (!found.isEmpty()) {
      out.println(found.size() == 1 ? "Found log directory:" : "Found log directories:");
      found.forEach(directory -> out.println("  " + directory));
      out.println();
    }
    List<String> problems = new ArrayList<>();
    try {
      KraftDataDirectoryContents directories = KraftDataDirectoryContents.inspect(node);
      for (Path directory : node.directories()) {
        if (!found.contains(directory)) {
          problems.add(
              directory + (Files.exists(directory) ? " is not a directory" : " does not exist"));
        } else if (!directories
            .contents()
            .getOrDefault(directory, KraftMetaProperties.NONE)
            .exists()) {
          problems.add(directory + " is not formatted.");
        }
      }
      directories.contents().values().stream()
          .filter(KraftMetaProperties::exists)
          .findFirst()
          .ifPresent(meta -> out.println("Found metadata: " + meta.entries() + "\n"));
    } catch (ConfigException e) {
      problems.add(String.valueOf(e.getMessage()));
    }
    if (problems.isEmpty()) {
      return 0;
    }
    out.println(problems.size() == 1 ? "Found problem:" : "Found problems:");
    problems.forEach(problem -> out.println("  " + problem));
    out.println();
    return EXIT_FAILURE;
  }
}
