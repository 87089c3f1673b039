package io.castellan.server.tool.clienttools;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The jars that the command-line tools of one Apache Kafka or ZooKeeper release need, as listed in
 * {@code libexec/tools/<release>.lock}.
 *
 * <p>Maintainers edit the file's "require" and "exclude" lines. Its "jar" lines are generated from
 * those, so installing the tools never reads a POM.
 *
 * @param required the direct dependencies, as {@code group:artifact:version[:classifier]}
 * @param excluded the transitive dependencies to omit, as {@code group:artifact}; either part may
 *     be {@code *}
 * @param jars every jar, in class path order
 */
record DependencyLockFile(
    Path file, List<String> required, List<String> excluded, List<ChecksumPinnedJar> jars) {
  private static final String COORDINATES = "\\w[\\w.-]*(:\\w[\\w.-]*){2,3}";
  private static final Pattern VALID_LINE =
      Pattern.compile(
          "(#.*)?|require %1$s|exclude [\\w.*-]+:[\\w.*-]+|jar [0-9a-f]{64} \\d{1,12} %1$s"
              .formatted(COORDINATES));

  static DependencyLockFile read(Path file) throws IOException, ClientToolsException {
    List<String> required = new ArrayList<>();
    List<String> excluded = new ArrayList<>();
    List<ChecksumPinnedJar> jars = new ArrayList<>();
    List<String> lines = Files.readAllLines(file);
    for (int i = 0; i < lines.size(); i++) {
      if (!VALID_LINE.matcher(lines.get(i)).matches()) {
        throw ClientToolsException.invalidInput(
            "%s, line %d: expected \"require COORDINATES\", \"exclude GROUP:ARTIFACT\" or \"jar SHA256 BYTES COORDINATES\". Correct the line or restore the file"
                .formatted(file, i + 1));
      }
      String[] words = lines.get(i).split(" ", -1);
      switch (words[0]) {
        case "require" -> required.add(words[1]);
        case "exclude" -> excluded.add(words[1]);
        case "jar" -> jars.add(new ChecksumPinnedJar(words[1], Long.parseLong(words[2]), words[3]));
        default -> {}
      }
    }
    return new DependencyLockFile(file, required, excluded, jars);
  }

  /** Returns the release's name, such as {@code kafka-4.4.0}. */
  String release() {
    return String.valueOf(file.getFileName()).replaceFirst("\\.lock$", "");
  }

  /** Replaces the file's {@code jar} lines, and keeps all other lines. */
  void rewrite(List<ChecksumPinnedJar> resolved) throws IOException {
    List<String> lines = new ArrayList<>(Files.readAllLines(file));
    lines.removeIf(line -> line.startsWith("jar "));
    for (ChecksumPinnedJar jar : resolved) {
      lines.add("jar " + jar.sha256() + " " + jar.bytes() + " " + jar.coordinates());
    }
    Files.write(file, lines);
  }
}
