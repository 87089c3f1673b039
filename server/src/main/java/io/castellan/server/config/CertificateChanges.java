package io.castellan.server.config;

/**
 * What a dynamic key store update may change in a listener's certificate (KIP-978).
 *
 * @param subject {@code ssl.allow.dn.changes}
 * @param alternativeNames {@code ssl.allow.san.changes}; names may always be added
 */
public record CertificateChanges(boolean subject, boolean alternativeNames) {
  /** Returns the changes that the config allows for a listener. */
  public static CertificateChanges allowed(Settings settings, String listener) {
    ListenerKeys keys = new ListenerKeys(settings, listener);
    return new CertificateChanges(
        Boolean.parseBoolean(keys.textOrEmpty("ssl.allow.dn.changes")),
        Boolean.parseBoolean(keys.textOrEmpty("ssl.allow.san.changes")));
  }
}
