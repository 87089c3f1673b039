package io.castellan.server.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.castellan.server.config.ConfigFileCharsetDecoder.Line;
import io.castellan.server.config.LenientPropertiesParser.Entry;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Changes the text of a server.properties, and keeps its comments and encoding. */
public final class ConfigFileEditor {
  private final ConfigFileCharsetDecoder text;
  private final List<Entry> entries;

  /**
   * Reads a file.
   *
   * @throws ConfigException if it cannot be read
   */
  public ConfigFileEditor(Path file) {
    this.text = ConfigFileCharsetDecoder.read(file);
    this.entries = LenientPropertiesParser.parse(text, ValueCleanupRules::ofKafka);
  }

  /** Returns whether the file has exactly this line. */
  public boolean hasLine(String wanted) {
    return text.lines().stream().anyMatch(line -> line.text().equals(wanted));
  }

  /** Returns the values by key. References to config providers are not resolved. */
  public Map<String, String> values() {
    Map<String, String> values = new TreeMap<>();
    entries.forEach(entry -> values.put(entry.key(), entry.value()));
    return values;
  }

  /** Returns the file with some keys commented out, and with ASCII lines appended. */
  public byte[] edit(Set<String> removed, List<String> appended) {
    List<Line> lines = new ArrayList<>(text.lines());
    for (Entry entry : entries) {
      for (int i = entry.line() - 1; removed.contains(entry.key()) && i < entry.lastLine(); i++) {
        lines.set(i, new Line("#" + lines.get(i).text(), lines.get(i).charset()));
      }
    }
    // The empty line ends a last value that ends in a backslash.
    lines.add(new Line("", ISO_8859_1));
    appended.forEach(line -> lines.add(new Line(line, ISO_8859_1)));
    return text.encode(lines);
  }
}
