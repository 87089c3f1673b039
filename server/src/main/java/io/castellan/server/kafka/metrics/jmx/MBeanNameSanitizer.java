package io.castellan.server.kafka.metrics.jmx;

import java.util.regex.Pattern;
import javax.management.ObjectName;

/** Makes client-supplied names, such as client and group IDs, safe for use in an MBean name. */
final class MBeanNameSanitizer {
  private static final Pattern SAFE_CHARACTERS = Pattern.compile("[\\w-%. \t]*");

  private MBeanNameSanitizer() {}

  /** Quotes the text if it contains special characters, as Apache Kafka does. */
  static String quoteIfNeeded(String text) {
    return SAFE_CHARACTERS.matcher(text).matches() ? text : ObjectName.quote(text);
  }
}
