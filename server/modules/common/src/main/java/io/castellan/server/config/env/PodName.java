package io.castellan.server.config.env;

import io.castellan.server.config.ConfigException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a StatefulSet's pod, such as {@code kafka-0}, given in place of a numeric id.
 *
 * @param name the name without a domain
 * @param ordinal the number at its end
 */
record PodName(String name, int ordinal) {
  private static final Pattern FORMAT = Pattern.compile("([A-Za-z0-9][\\w-]*-(\\d{1,9}))(\\..+)?");

  /**
   * Parses a StatefulSet pod name that an environment variable gives in place of a numeric id.
   *
   * @throws ConfigException naming the variable
   */
  static PodName parse(String variable, String value) {
    Matcher matcher = FORMAT.matcher(value);
    if (!matcher.matches()) {
      throw new ConfigException(
          variable
              + ": "
              + value
              + " is not an id. Use a number, or a pod name that ends in an ordinal, such as"
              + " kafka-0");
    }
    return new PodName(matcher.group(1), Integer.parseInt(matcher.group(2)));
  }

  static boolean isNumber(String value) {
    return value.matches("-?\\d{1,18}");
  }

  /**
   * Returns whether an address refers to the given short host name, ignoring the address's domain
   * and port.
   */
  static boolean isHost(String name, String address) {
    return address.equals(name) || address.startsWith(name + ".") || address.startsWith(name + ":");
  }
}
