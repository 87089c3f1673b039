package io.castellan.server.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The address of one broker listener, {@code NAME://host:port}.
 *
 * @param name the listener name in upper case
 * @param host empty to bind all interfaces, or to advertise this machine's canonical host name
 * @param port 0 to pick a free port
 */
public record Endpoint(String name, String host, int port) {
  private static final Pattern URI_PATTERN =
      Pattern.compile("(.+)://\\[?([0-9a-zA-Z\\-%._:]*)\\]?:(-?\\d{1,9})");

  static List<Endpoint> parseList(String key, List<String> texts) {
    List<Endpoint> endpoints = new ArrayList<>();
    for (String text : texts) {
      Matcher matcher = URI_PATTERN.matcher(text);
      if (!matcher.matches()) {
        throw new ConfigException(key + ": " + text + " is not in the format NAME://host:port");
      }
      int port = Integer.parseInt(matcher.group(3));
      if (port < 0 || port > 65535) {
        throw new ConfigException(
            key + ": " + text + " has an invalid port. Use a port from 0 to 65535");
      }
      endpoints.add(
          new Endpoint(matcher.group(1).toUpperCase(Locale.ROOT), matcher.group(2), port));
    }
    return List.copyOf(endpoints);
  }

  boolean isIpv6() {
    return host.indexOf(':') >= 0;
  }

  /** Returns {@code NAME://host:port}, with an IPv6 address in brackets. */
  @Override
  public String toString() {
    return name + "://" + (isIpv6() ? "[" + host + "]" : host) + ":" + port;
  }
}
