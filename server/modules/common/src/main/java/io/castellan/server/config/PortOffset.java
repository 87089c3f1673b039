package io.castellan.server.config;

import java.util.Map;
import java.util.regex.Pattern;

/**
 * {@code --port-offset}: moves the ports and data directories of a sample file, so that a second
 * server can run from it. The file itself stays as it is, and an override is taken as given.
 */
public record PortOffset(int value) {
  public static final PortOffset NONE = new PortOffset(0);

  /**
   * Parses the option's value.
   *
   * @throws ConfigException if it is no number
   */
  public static PortOffset parse(String text) {
    if (!text.matches("\\d{1,5}")) {
      throw new ConfigException("--port-offset requires a number, not " + text);
    }
    return new PortOffset(Integer.parseInt(text));
  }

  /**
   * Returns the moved port. Port 0, which asks for any free one, stays.
   *
   * @throws ConfigException if the result is too large
   */
  public int move(int port) {
    if (value > 0 && port + value > 65_535) {
      throw new ConfigException(
          "--port-offset " + value + " moves port " + port + " beyond 65535. Use a lower offset");
    }
    return port == 0 ? 0 : port + value;
  }

  void applyTo(ConfigFile file) {
    if (value == 0) {
      return;
    }
    for (var entry : Map.copyOf(file.values()).entrySet()) {
      String key = entry.getKey();
      if (key.matches("data(Log)?Dir|log\\.dirs?|metadata\\.log\\.dir")) {
        file.override(
            key, entry.getValue().replaceAll("(?<=[^,/\\s])/*\\s*(?=,|$)", "-offset-" + value));
      } else if (key.matches(
          ".*(Port|listeners?)|zookeeper\\.connect|castellan\\.standalone\\.controller|controller\\.quorum\\.(voters|bootstrap\\.servers)")) {
        file.override(key, movePorts(entry.getValue()));
      }
    }
  }

  private String movePorts(String addresses) {
    return Pattern.compile("(?<=^|:)\\d{1,5}(?=\\s*([,/]|$))")
        .matcher(addresses)
        .replaceAll(port -> Integer.toString(move(Integer.parseInt(port.group()))));
  }
}
