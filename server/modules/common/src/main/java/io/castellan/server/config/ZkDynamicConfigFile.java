package io.castellan.server.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@code dynamicConfigFile} of ZooKeeper 3.5 and later, which holds the ensemble membership and
 * is rewritten by the servers on reconfig.
 *
 * <p>The config version is part of the file name, as in {@code zoo.cfg.dynamic.100000000}. A config
 * that was proposed but not yet committed when the server stopped is in {@code
 * zoo.cfg.dynamic.next}.
 */
public final class ZkDynamicConfigFile {
  private static final String KEY = "dynamicConfigFile";
  private static final String VERSION = "version";

  private ZkDynamicConfigFile() {}

  /**
   * The membership read from the config files.
   *
   * @param membership the current config; it has no servers for a standalone server
   * @param proposed the proposed but uncommitted config, or null
   */
  public record Contents(Membership membership, @Nullable Membership proposed) {
    /**
     * Returns whether the given membership equals the current or the proposed ensemble config,
     * ignoring the config version.
     */
    public boolean contains(Membership other) {
      return membership.isLike(other) || (proposed != null && proposed.isLike(other));
    }
  }

  /**
   * Reads from zoo.cfg and its dynamic config files the ensemble membership that a server would use
   * if it started now.
   *
   * @throws ConfigException if the files are invalid
   */
  public static Contents load(Path zooCfg) {
    return load(zooCfg, ConfigFile.ofZooKeeper(zooCfg));
  }

  /**
   * Returns the path of the dynamic file for a config version.
   *
   * @param zooCfg the static config file that will refer to it
   */
  public static Path pathForVersion(Path zooCfg, long version) {
    return zooCfg.resolveSibling(zooCfg.getFileName() + ".dynamic." + Long.toHexString(version));
  }

  /**
   * Returns the path of the {@code .dynamic.next} file, which holds an ensemble config that has
   * been proposed but not yet committed.
   */
  public static Path nextPath(Path zooCfg) {
    return zooCfg.resolveSibling(zooCfg.getFileName() + ".dynamic.next");
  }

  /**
   * Returns the client address that a server had before a reconfig gave it the current one, or null
   * if the dynamic files of earlier versions show none.
   */
  public static ServerLine.@Nullable Client previousClient(
      Path zooCfg, ServerLine own, long version) {
    return earlierLines(zooCfg, own, version).stream()
        .flatMap(line -> Stream.ofNullable(line.client()))
        .filter(client -> !client.equals(own.client()))
        .findFirst()
        .orElse(null);
  }

  /** Returns whether a reconfig gave a server its current quorum and election addresses. */
  public static boolean wasMoved(Path zooCfg, ServerLine own, long version) {
    return earlierLines(zooCfg, own, version).stream()
        .anyMatch(line -> !line.addresses().equals(own.addresses()));
  }

  /** Returns a server's lines in the readable dynamic files of earlier versions, newest first. */
  private static List<ServerLine> earlierLines(Path zooCfg, ServerLine own, long version) {
    String prefix = zooCfg.getFileName() + ".dynamic.";
    try (Stream<Path> siblings = Files.list(zooCfg.toAbsolutePath().resolveSibling("."))) {
      return siblings
          .map(file -> file.getFileName().toString())
          .filter(
              name -> name.startsWith(prefix) && versionOf(name) > 0 && versionOf(name) < version)
          .sorted(Comparator.comparingLong(ZkDynamicConfigFile::versionOf).reversed())
          .flatMap(name -> Stream.ofNullable(lineIn(zooCfg.resolveSibling(name), own.id())))
          .toList();
    } catch (IOException unreadable) {
      return List.of();
    }
  }

  private static @Nullable ServerLine lineIn(Path file, long id) {
    try {
      return Membership.of(ConfigFile.ofZooKeeper(file).values()).find(id);
    } catch (ConfigException unreadable) {
      return null;
    }
  }

  /**
   * Edits a zoo.cfg so that it refers to a dynamic file. The membership lines are removed, and all
   * other lines are kept byte for byte, including comments. (Apache ZooKeeper rewrites them.)
   *
   * @param zooCfg the contents of the file
   * @param portInLine whether to remove the client port too, because the server line has it
   */
  public static byte[] pointTo(Path dynamicFile, byte[] zooCfg, boolean portInLine) {
    ConfigFileCharsetDecoder text = ConfigFileCharsetDecoder.of(zooCfg);
    List<ConfigFileCharsetDecoder.Line> kept = new ArrayList<>();
    int next = 0;
    for (LenientPropertiesParser.Entry entry :
        LenientPropertiesParser.parse(text, ValueCleanupRules::ofZooKeeper)) {
      String key = entry.key();
      boolean isClientPortKey = key.equals("clientPort") || key.equals("clientPortAddress");
      if (isReplacedByDynamicFile(key) || (portInLine && isClientPortKey)) {
        kept.addAll(text.lines().subList(next, entry.line() - 1));
        next = entry.lastLine();
      }
    }
    kept.addAll(text.lines().subList(next, text.lines().size()));
    if (!kept.isEmpty() && kept.get(kept.size() - 1).text().endsWith("\\")) {
      kept.add(
          // The file ends with a backslash continuation. Add an empty line so that the appended
          // dynamicConfigFile key does not become part of the previous value.
          new ConfigFileCharsetDecoder.Line("", StandardCharsets.UTF_8));
    }
    kept.add(
        new ConfigFileCharsetDecoder.Line(
            KEY + "=" + escaped(dynamicFile), StandardCharsets.UTF_8));
    return text.encode(kept);
  }

  /**
   * Writes a path with non-ASCII characters as Unicode escapes, so that it is read the same way in
   * any charset.
   */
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

  /**
   * Returns whether a key must be removed from zoo.cfg when the ensemble membership moves to a
   * dynamic config file.
   */
  private static boolean isReplacedByDynamicFile(String key) {
    return Membership.isMembershipKey(key) || key.equals(KEY) || key.equals("peerType");
  }

  static Contents load(Path zooCfg, ConfigFile source) {
    Map<String, String> entries = source.values();
    String dynamicPath = entries.get(KEY);
    if (dynamicPath == null) {
      return new Contents(Membership.of(entries), null);
    }
    for (String key : entries.keySet()) {
      if (Membership.isMembershipKey(key)) {
        throw new ConfigException(
            key
                + " cannot be set together with dynamicConfigFile. Move the line to "
                + dynamicPath.trim());
      }
    }
    Path file = Path.of(dynamicPath.trim());
    Path next = nextPath(zooCfg);
    return new Contents(read(file, source), Files.exists(next) ? readProposal(next, source) : null);
  }

  private static Membership read(Path file, ConfigFile zooCfgFile) {
    ConfigFile source = ConfigFile.ofZooKeeper(file);
    source.warnings(ZooCfg.PRODUCT).forEach(zooCfgFile::addWarning);
    Map<String, String> lines = source.values();
    if (lines.containsKey(VERSION)) {
      throw new ConfigException(
          file
              + ": a dynamic config file must not have a version line, because the version is part"
              + " of its name. Remove the line");
    }
    long version = versionOf(file.getFileName().toString());
    try {
      Membership.requireMembershipKeys(lines.keySet());
      Membership membership = Membership.of(lines).at(version);
      if (version > 0 && membership.servers().isEmpty()) {
        // The server would start standalone and accept writes that the ensemble never sees.
        throw new ConfigException("it lists no servers");
      }
      return membership;
    } catch (ConfigException e) {
      // A version of 0 means that the operator wrote the file.
      throw version == 0 ? e : damaged(file, e, "Copy the file from another member");
    }
  }

  /** The membership decides what a quorum is, so an older or a guessed one must not be used. */
  private static ConfigException damaged(Path file, ConfigException problem, String remedy) {
    return new ConfigException(
        "%s: the ensemble configuration is damaged (%s). %s"
            .formatted(file, problem.getMessage(), remedy));
  }

  private static @Nullable Membership readProposal(Path file, ConfigFile zooCfgFile) {
    try {
      String text = Files.readString(file);
      if (text.trim().isEmpty()) {
        // trim() also removes NUL bytes, so a zeroed file counts as empty.
        zooCfgFile.addWarning(
            file
                + ": the proposed ensemble configuration is empty or zeroed and is ignored. The"
                + " leader sends it again");
        return null;
      }
      return Membership.parse(text);
    } catch (ConfigException e) {
      throw damaged(file, e, "Delete the file once the other members have a leader");
    } catch (IOException e) {
      throw new ConfigException(file + ": cannot be read: " + e.getMessage());
    }
  }

  private static long versionOf(String name) {
    try {
      return Long.parseLong(name.substring(name.lastIndexOf('.') + 1), 16);
    } catch (NumberFormatException e) {
      // A dynamic config file that an operator created by hand has no version suffix in its name,
      // so its version is 0.
      return 0;
    }
  }
}
