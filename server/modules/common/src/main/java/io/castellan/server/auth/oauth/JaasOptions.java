package io.castellan.server.auth.oauth;

import io.castellan.server.auth.JaasSection;
import java.util.Map;
import java.util.TreeMap;

/** Reads the options that configure OAUTHBEARER from a JAAS section. */
final class JaasOptions {
  private JaasOptions() {}

  /**
   * Returns the merged options of all login modules in a JAAS section. If several modules set an
   * option, the first module's value is used.
   */
  static Map<String, String> of(JaasSection section) {
    Map<String, String> options = new TreeMap<>();
    section.modules().forEach(module -> module.options().forEach(options::putIfAbsent));
    return options;
  }
}
