package io.castellan.server.config.dynamic;

import io.castellan.server.config.ListenerConfigView;
import io.castellan.server.config.Settings;

/**
 * What a dynamic key store update may change in a listener's certificate (KIP-978).
 *
 * @param subject {@code ssl.allow.dn.changes}
 * @param alternativeNames {@code ssl.allow.san.changes}; names may always be added
 */
public record AllowedCertificateChanges(boolean subject, boolean alternativeNames) {
  /**
   * Returns whether a listener's new certificate may have a different subject or different subject
   * alternative names.
   */
  public static AllowedCertificateChanges allowed(Settings settings, String listener) {
    ListenerConfigView keys = new ListenerConfigView(settings, listener);
    return new AllowedCertificateChanges(
        Boolean.parseBoolean(keys.textOrEmpty("ssl.allow.dn.changes")),
        Boolean.parseBoolean(keys.textOrEmpty("ssl.allow.san.changes")));
  }
}
