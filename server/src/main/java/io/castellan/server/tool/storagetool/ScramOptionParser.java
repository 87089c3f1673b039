package io.castellan.server.tool.storagetool;

import io.castellan.server.auth.ScramHash;
import io.castellan.server.config.ConfigException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the values of {@code kafka-storage.sh format --add-scram}, such as {@code
 * SCRAM-SHA-256=[name=alice,password=secret]}. Error messages never quote a value.
 */
final class ScramOptionParser {
  private static final Pattern OPTION = Pattern.compile("([^=]*)=\\[(.*)]", Pattern.DOTALL);
  private static final Pattern FIELD =
      Pattern.compile("\\G\\s*(\\w+)=(?:\"([^\"]*)\"|([^,]*))(?:,|$)");
  private static final Set<String> FIELDS =
      Set.of("name", "password", "salt", "saltedpassword", "iterations");
  private static final int MIN_ITERATIONS = 4096;
  private static final int MAX_ITERATIONS = 16384;
  private static final int SALT_BYTES = 24;

  private ScramOptionParser() {}

  /**
   * Returns the credentials as they are stored, by user and then by mechanism.
   *
   * @throws ConfigException if a value is malformed
   */
  static Map<String, Map<String, String>> parse(List<String> values) {
    Map<String, Map<String, String>> users = new TreeMap<>();
    for (String value : values) {
      Matcher option = OPTION.matcher(value.trim());
      ScramHash hash = option.matches() ? ScramHash.forMechanismName(option.group(1)) : null;
      if (hash == null) {
        throw invalid(
            "the format is SCRAM-SHA-256=[name=NAME,password=PASSWORD], or the same with"
                + " SCRAM-SHA-512");
      }
      Map<String, String> fields = fields(option.group(2));
      users
          .computeIfAbsent(required(fields, "name"), user -> new TreeMap<>())
          .put(hash.mechanism(), credential(hash, fields));
    }
    return users;
  }

  private static Map<String, String> fields(String text) {
    Map<String, String> fields = new HashMap<>();
    Matcher field = FIELD.matcher(text);
    int end = 0;
    while (field.find() && FIELDS.contains(field.group(1))) {
      fields.put(field.group(1), field.group(2) != null ? field.group(2) : field.group(3));
      end = field.end();
    }
    if (end < text.length()) {
      throw invalid(
          "the fields are name, password, iterations, salt and saltedpassword. Put a value that"
              + " contains a comma in double quotes");
    }
    return fields;
  }

  private static String credential(ScramHash hash, Map<String, String> fields) {
    String text = fields.getOrDefault("iterations", Integer.toString(MIN_ITERATIONS));
    int iterations = text.matches("\\d{1,9}") ? Integer.parseInt(text) : -1;
    if (iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS) {
      throw invalid("iterations must be from " + MIN_ITERATIONS + " to " + MAX_ITERATIONS);
    }
    boolean salted = fields.containsKey("saltedpassword");
    if (salted && fields.containsKey("password")) {
      throw invalid("give either password or saltedpassword, not both");
    }
    byte[] salt = salted || fields.containsKey("salt") ? base64(fields, "salt") : randomSalt();
    byte[] saltedPassword =
        salted
            ? base64(fields, "saltedpassword")
            : hash.saltedPassword(required(fields, "password"), salt, iterations);
    return hash.credential(salt, saltedPassword, iterations).text();
  }

  private static byte[] randomSalt() {
    byte[] salt = new byte[SALT_BYTES];
    new SecureRandom().nextBytes(salt);
    return salt;
  }

  private static byte[] base64(Map<String, String> fields, String name) {
    try {
      return Base64.getDecoder().decode(required(fields, name));
    } catch (IllegalArgumentException e) {
      throw invalid(name + " must be in Base64");
    }
  }

  private static String required(Map<String, String> fields, String name) {
    String value = fields.getOrDefault(name, "");
    if (value.isEmpty()) {
      throw invalid(name + " is missing");
    }
    return value;
  }

  private static ConfigException invalid(String problem) {
    return new ConfigException("Invalid --add-scram value: " + problem);
  }
}
