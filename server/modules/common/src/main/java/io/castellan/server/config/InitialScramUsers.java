package io.castellan.server.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;

/**
 * Parses and formats the list of SCRAM users that the broker creates at startup. The list consists
 * of URL-encoded {@code name=password} pairs, separated by commas.
 */
public final class InitialScramUsers {
  /** The broker config key that lists the SCRAM users to create at startup. */
  public static final String KEY = "castellan.initial.scram.users";

  private InitialScramUsers() {}

  /** Formats user names and passwords as the value of {@code castellan.initial.scram.users}. */
  public static String format(Map<String, String> passwords) {
    StringJoiner text = new StringJoiner(",");
    passwords.forEach(
        (user, password) ->
            text.add(URLEncoder.encode(user, UTF_8) + "=" + URLEncoder.encode(password, UTF_8)));
    return text.toString();
  }

  /**
   * Returns the passwords by user name.
   *
   * @throws ConfigException if the text is malformed; the message contains no secrets
   */
  public static Map<String, String> parse(String text) {
    Map<String, String> passwords = new LinkedHashMap<>();
    for (String pair : text.split(",", -1)) {
      String[] parts = pair.trim().split("=", 2);
      if (parts.length < 2 || parts[0].isEmpty() || parts[1].isEmpty()) {
        throw malformed();
      }
      try {
        passwords.put(URLDecoder.decode(parts[0], UTF_8), URLDecoder.decode(parts[1], UTF_8));
      } catch (IllegalArgumentException e) {
        throw malformed();
      }
    }
    return passwords;
  }

  private static ConfigException malformed() {
    return new ConfigException(
        KEY + " is not in the format name=password,name=password, with both parts URL-encoded");
  }
}
