package io.castellan.server.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses and formats the list of SCRAM users that the broker creates at startup. The list consists
 * of URL-encoded {@code name=password} pairs, separated by commas.
 */
public final class InitialScramUsers {
  /** The broker config key that lists the SCRAM users to create at startup. */
  public static final String KEY = "castellan.initial.scram.users";

  private static final String CREDENTIALS_KEY = "castellan.initial.scram.credentials";

  private InitialScramUsers() {}

  /**
   * Returns the stored credentials of {@code castellan.initial.scram.credentials}, by user and
   * mechanism.
   *
   * @throws ConfigException if the value is malformed; the message contains no secrets
   */
  public static Map<String, Map<String, String>> credentials(Settings settings) {
    String text = settings.originals().getOrDefault(CREDENTIALS_KEY, "").strip();
    if (text.isEmpty()) {
      return Map.of();
    }
    String base64 = "(?:[\\p{Alnum}+/]{4}){1,64}(?:[\\p{Alnum}+/]{2}[\\p{Alnum}+/=]=)?";
    Pattern format =
        Pattern.compile(
            "(.+):(SCRAM-SHA-(?:256|512)):(salt=%1$s,stored_key=%1$s,server_key=%1$s,iterations=[1-9]\\d{3,4})"
                .formatted(base64));
    Map<String, Map<String, String>> users = new LinkedHashMap<>();
    for (String entry : text.split("\\s+", -1)) {
      Matcher parts = format.matcher(entry);
      if (!parts.matches()) {
        throw new ConfigException(
            CREDENTIALS_KEY
                + " is not in the format USER:SCRAM-SHA-512:salt=S,stored_key=K,server_key=K,iterations=N");
      }
      users
          .computeIfAbsent(parts.group(1), user -> new LinkedHashMap<>())
          .put(parts.group(2), parts.group(3));
    }
    return users;
  }

  /** Formats user names and passwords as the value of {@code castellan.initial.scram.users}. */
  public static String format(Map<String, String> passwords) {
    StringJoiner text = new StringJoiner(",");
    passwords.forEach((user, password) ->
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
