package io.castellan.server.config.dynamic;

import io.castellan.server.config.PerListenerConfigResolver;
import io.castellan.server.config.Settings;

/**
 * The certificate fields that a dynamic key store update is allowed to change (KIP-978).
 *
 * @param subject whether the subject may change ({@code ssl.allow.dn.changes})
 * @param alternativeNames whether subject alternative names may be removed or changed ({@code
 *     ssl.allow.san.changes}); adding names is always allowed
 */
public record AllowedCertificateChanges(boolean subject, boolean alternativeNames) {
  /**
   * Returns whether a listener's new certificate may have a different subject or different subject
   * alternative names.
   */
  public static AllowedCertificateChanges allowed(Settings settings, String listener) {
    PerListenerConfigResolver keys = new PerListenerConfigResolver(settings, listener);
    return new AllowedCertificateChanges(
        Boolean.parseBoolean(keys.textOrEmpty("ssl.allow.dn.changes")),
        Boolean.parseBoolean(keys.textOrEmpty("ssl.allow.san.changes")));
  }
}
