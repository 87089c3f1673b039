package io.castellan.dist;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * A step of the build that writes NOTICE, and licenses/ with a file for each Maven group. The texts
 * come from the libraries' jars and from where libraries.txt says. A library without one fails it.
 *
 * <p>Arguments: that table, the directory of the client tools' lock files, the server's build
 * directory, and the output directory.
 */
final class GatherLicenses {
  private static final Pattern LEGAL_FILE =
      Pattern.compile("(?i)(?!.*\\.class$).*(licen[sc]e|notice|copying)[^/]*");

  /** Unlike Schubfach-LICENSE, for example, which covers only a part of its jar. */
  private static final Pattern OWN_LICENSE = Pattern.compile("(?i)(.*/)?(licen[sc]e|copying)[^/]*");

  private static final Pattern COPYRIGHT_BLANK =
      Pattern.compile("(?im)^Copyright (\\(c\\) )?<year>.*");

  private final Path target;
  private final List<Row> rows;
  private final Set<Row> unusedRows;
  private final Set<String> errors = new TreeSet<>();

  /** For each output file, its distinct texts, each with the headings of what it applies to. */
  private final Map<String, Map<String, Set<String>>> files = new TreeMap<>();

  private record Row(String line, Pattern artifacts, String text, String copyright, String part) {
    static Row parse(String line) {
      String[] cells = (line + "|||").split(" *\\| *", -1);
      Pattern artifacts = Pattern.compile("(" + regex(cells[0]).replace(' ', '|') + ")(:.*)?");
      return new Row(line, artifacts, cells[1], cells[2], cells[3]);
    }
  }

  private GatherLicenses(Path table, Path target) throws IOException {
    this.target = target;
    rows =
        Files.readAllLines(table).stream()
            .filter(line -> !line.isBlank() && !line.startsWith("#"))
            .map(Row::parse)
            .toList();
    unusedRows = new LinkedHashSet<>(rows);
  }

  public static void main(String[] args) throws IOException {
    GatherLicenses licenses = new GatherLicenses(Path.of(args[0]), Path.of(args[2]));
    licenses.addServerLibraries();
    licenses.addToolLibraries(Path.of(args[1]));
    licenses.unusedRows.forEach(row -> licenses.errors.add("No library needs: " + row.line()));
    if (!licenses.errors.isEmpty()) {
      licenses.errors.forEach(System.err::println);
      System.err.println("Update " + args[0]);
      System.exit(1);
    }
    licenses.write(Path.of(args[3]));
  }

  private void addServerLibraries() throws IOException {
    for (String library : Files.readAllLines(target.resolve("dist-parts/THIRD-PARTY-NOTICES"))) {
      if (!library.matches("\\S+:\\S+:\\S+")) {
        continue;
      }
      String[] id = library.split(":", -1);
      Map<String, String> texts = new TreeMap<>();
      for (String directory : List.of("lib", "resolver-lib", "agents-lib")) {
        for (Path jar : list(target.resolve(directory), id[1] + "-" + id[2] + "{,-*}.jar")) {
          texts.putAll(read(jar, LEGAL_FILE));
        }
      }
      boolean licensed = texts.keySet().stream().anyMatch(OWN_LICENSE.asMatchPredicate());
      for (Row row : rowsOf(library)) {
        // The jar's own text is better than a generic one.
        if (!row.text().equals("in-jar") && !(licensed && row.part().isEmpty())) {
          texts.putAll(textsOf(row));
          licensed |= row.part().isEmpty();
        }
      }
      if (!licensed) {
        errors.add("No license text for " + library);
      }
      texts.forEach((name, text) -> {
        add("licenses/" + id[0] + ".txt", library + ", " + name, text);
        if (name.matches("(?i).*notice[^/]*")) {
          add("NOTICE", library, text);
        }
      });
    }
  }

  private void addToolLibraries(Path locks) throws IOException {
    Set<String> libraries = new TreeSet<>();
    for (Path lock : list(locks, "*.lock")) {
      Files.readAllLines(lock).stream()
          .filter(line -> line.startsWith("jar "))
          .forEach(line -> libraries.add(line.split(" ", -1)[3]));
    }
    for (String library : libraries) {
      List<Row> matching = rowsOf(library);
      if (matching.stream().noneMatch(row -> row.part().isEmpty())) {
        errors.add("No license text for " + library);
      }
      String file = "licenses/tools/" + library.split(":", -1)[0] + ".txt";
      for (Row row : matching) {
        textsOf(row).forEach((name, text) -> add(file, library + ", " + name, text));
      }
    }
  }

  private List<Row> rowsOf(String library) {
    return rows.stream().filter(row -> row.artifacts().matcher(library).matches()).toList();
  }

  /** Returns the row's texts by their names. */
  private Map<String, String> textsOf(Row row) throws IOException {
    unusedRows.remove(row);
    if (row.text().equals("in-jar")) {
      return Map.of("license", "The license and any notices are inside the jar.");
    }
    boolean netty = row.text().startsWith("netty:");
    Path jar = target.resolve("license-texts/" + (netty ? "netty.jar" : "spdx.jar"));
    String entries =
        netty ? row.text().replace("netty:", "META-INF/") : "licenses/" + row.text() + ".txt";
    String prefix = row.part().isEmpty() ? "" : "contains " + row.part() + ", ";
    Map<String, String> texts = new TreeMap<>();
    read(jar, Pattern.compile(regex(entries)))
        .forEach((name, text) ->
            texts.put(prefix + name.substring(name.indexOf('/') + 1), withCopyright(row, text)));
    if (texts.isEmpty()) {
      errors.add("No such text: " + row.line());
    }
    return texts;
  }

  private String withCopyright(Row row, String text) {
    Matcher blank = COPYRIGHT_BLANK.matcher(text);
    if (row.copyright().isEmpty()) {
      if (blank.find()) {
        errors.add("No copyright holder: " + row.line());
      }
      return text;
    }
    String lines = "Copyright (c) " + row.copyright().replace("; ", "\nCopyright (c) ");
    return blank.find()
        ? blank.replaceFirst(Matcher.quoteReplacement(lines))
        : lines + "\n\n" + text;
  }

  private void add(String file, String heading, String text) {
    files
        .computeIfAbsent(file, key -> new LinkedHashMap<>())
        .computeIfAbsent(text, key -> new TreeSet<>())
        .add(heading);
  }

  private void write(Path output) throws IOException {
    for (String directory : List.of("licenses", "licenses/tools")) {
      for (Path stale : list(Files.createDirectories(output.resolve(directory)), "*.txt")) {
        Files.delete(stale);
      }
    }
    String rule = "\n" + "=".repeat(80) + "\n";
    for (var file : files.entrySet()) {
      StringBuilder content =
          new StringBuilder(
              file.getKey().equals("NOTICE")
                  ? "Castellan\n\nThe notices of its libraries follow. Their license texts are in licenses/.\n"
                  : "These libraries are unmodified. Their POMs on Maven Central say where their source code is available.\n");
      file.getValue()
          .forEach((text, headings) ->
              content.append(rule + String.join("\n", headings) + rule + "\n" + text + "\n"));
      Files.writeString(output.resolve(file.getKey()), content);
    }
  }

  private static Map<String, String> read(Path jar, Pattern names) throws IOException {
    Map<String, String> texts = new TreeMap<>();
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        if (names.matcher(entry.getName()).matches()) {
          byte[] bytes = zip.getInputStream(entry).readAllBytes();
          String utf8 = new String(bytes, UTF_8);
          String text = utf8.contains("\uFFFD") ? new String(bytes, ISO_8859_1) : utf8;
          texts.put(entry.getName(), text.replace("\r\n", "\n").stripTrailing());
        }
      }
    }
    return texts;
  }

  private static List<Path> list(Path directory, String glob) throws IOException {
    List<Path> paths = new ArrayList<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, glob)) {
      entries.forEach(paths::add);
    }
    Collections.sort(paths);
    return paths;
  }

  private static String regex(String glob) {
    return glob.replace(".", "\\.").replace("*", "[^:]*");
  }
}
