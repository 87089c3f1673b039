package io.castellan.server.kafka.jmx;

import java.util.regex.Pattern;
import javax.management.ObjectName;

/** Makes client-supplied names, such as client and group IDs, safe for use in an MBean name. */
final class BeanName {
  private static final Pattern PLAIN = Pattern.compile("[\\w-%. \t]*");

  private BeanName() {}

  /** Quotes the text if it contains special characters, as Apache Kafka does. */
  static String value(String text) {
    return PLAIN.matcher(text).matches() ? text : ObjectName.quote(text);
  }
}
