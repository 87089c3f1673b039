package io.castellan.server.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The second file of a zoo.cfg of 3.5 and later, {@code dynamicConfigFile}: the lines about the
 * ensemble, which servers write themselves when it changes.
 *
 * <p>The version of what is in it stands in its name, {@code zoo.cfg.dynamic.100000000}. What was
 * proposed and not yet decided when the server ended is in a third one, {@code
 * zoo.cfg.dynamic.next}.
 */
public final class DynamicFile {
  private static final String KEY = "dynamicConfigFile";
  private static final String VERSION = "version";

  private DynamicFile() {}

  /**
   * What the files say.
   *
   * @param membership the configuration in force; without servers for one that is always alone
   * @param proposed the one that was only proposed, or null
   */
  public record Found(Membership membership, @Nullable Membership proposed) {
    /** Whether these servers are among what was found, under whatever version. */
    public boolean has(Membership other) {
      return membership.isLike(other) || (proposed != null && proposed.isLike(other));
    }
  }

  /**
   * What a server would find if it started now.
   *
   * @throws ConfigException if it could not
   */
  public static Found find(Path zooCfg) {
    return find(zooCfg, ConfigFile.ofZooKeeper(zooCfg));
  }

  /**
   * The file for a version of the configuration.
   *
   * @param zooCfg the file that is to name it
   */
  public static Path of(Path zooCfg, long version) {
    return zooCfg.resolveSibling(zooCfg.getFileName() + ".dynamic." + Long.toHexString(version));
  }

  /** The file for a configuration that is proposed. */
  public static Path next(Path zooCfg) {
    return zooCfg.resolveSibling(zooCfg.getFileName() + ".dynamic.next");
  }

  /**
   * Edits a zoo.cfg so that it names a dynamic file. The lines about the ensemble are removed; all
   * others keep their bytes, comments included. (Apache ZooKeeper rewrites them.)
   *
   * @param zooCfg the contents of the file
   * @param portInLine whether to remove the client port too, because the server line has it
   */
  public static byte[] pointTo(Path dynamicFile, byte[] zooCfg, boolean portInLine) {
    TextFile text = TextFile.of(zooCfg);
    List<TextFile.Line> kept = new ArrayList<>();
    int next = 0;
    for (ConfigParser.Entry entry : ConfigParser.parse(text, ValueSyntax::ofZooKeeper)) {
      String key = entry.key();
      boolean port = key.equals("clientPort") || key.equals("clientPortAddress");
      if (replaces(key) || (portInLine && port)) {
        kept.addAll(text.lines().subList(next, entry.line() - 1));
        next = entry.lastLine();
      }
    }
    kept.addAll(text.lines().subList(next, text.lines().size()));
    if (!kept.isEmpty() && kept.get(kept.size() - 1).text().endsWith("\\")) {
      kept.add(new TextFile.Line("", StandardCharsets.UTF_8)); // ends the continuation
    }
    kept.add(new TextFile.Line(KEY + "=" + escaped(dynamicFile), StandardCharsets.UTF_8));
    return text.encode(kept);
  }

  /** In ASCII, which every reader decodes alike. */
  private static String escaped(Path file) {
    StringBuilder escaped = new StringBuilder();
    String name = file.toString().replace(file.getFileSystem().getSeparator(), "/");
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (c < ' ' || c > '~' || c == '\\' || c == '#') {
        escaped.append("\\u%04x".formatted((int) c));
      } else {
        escaped.append(c);
      }
    }
    return escaped.toString();
  }

  /** Whether a line of zoo.cfg goes when a dynamic file takes its place. */
  private static boolean replaces(String key) {
    return Membership.isKeyOfEnsemble(key) || key.equals(KEY) || key.equals("peerType");
  }

  static Found find(Path zooCfg, ConfigFile source) {
    Map<String, String> entries = source.values();
    String named = entries.get(KEY);
    if (named == null) {
      return new Found(Membership.of(entries), null);
    }
    for (String key : entries.keySet()) {
      if (Membership.isKeyOfEnsemble(key)) {
        throw new ConfigException(
            key + ": beside dynamicConfigFile (expected: in " + named.trim() + ")");
      }
    }
    Path file = Path.of(named.trim());
    Path next = next(zooCfg);
    return new Found(read(file, source), Files.exists(next) ? proposal(next, source) : null);
  }

  private static Membership read(Path file, ConfigFile namedBy) {
    ConfigFile source = ConfigFile.ofZooKeeper(file);
    source.warnings(ZooCfg.PRODUCT).forEach(namedBy::addWarning);
    Map<String, String> lines = source.values();
    Membership.onlyLinesOfEnsembles(lines.keySet());
    if (lines.containsKey(VERSION)) {
      throw new ConfigException(file + ": version (expected: in the name of the file)");
    }
    return Membership.of(lines).at(versionOf(file.getFileName().toString()));
  }

  private static @Nullable Membership proposal(Path file, ConfigFile namedBy) {
    try {
      String text = Files.readString(file);
      if (text.trim().isEmpty()) { // zero bytes count as blank
        namedBy.addWarning(
            file
                + ": the proposed ensemble configuration is empty or zeroed and is ignored. The"
                + " leader sends it again");
        return null;
      }
      return Membership.parse(text);
    } catch (IOException e) {
      throw new ConfigException(file + ": cannot be read: " + e.getMessage());
    }
  }

  private static long versionOf(String name) {
    try {
      return Long.parseLong(name.substring(name.lastIndexOf('.') + 1), 16);
    } catch (NumberFormatException e) {
      return 0; // a file by the operator's hand
    }
  }
}
