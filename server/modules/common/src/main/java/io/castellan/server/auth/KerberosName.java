package io.castellan.server.auth;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A parsed Kerberos principal, {@code service/host@REALM}, where host and realm are optional (RFC
 * 4120, 6.2). A name without {@code @} is treated entirely as the service.
 *
 * @param service the first component
 * @param host the second component, or empty
 * @param realm the realm, or empty
 */
public record KerberosName(String service, String host, String realm) {
  private static final Pattern NAME_PATTERN = Pattern.compile("([^/@]*)(?:/([^/@]*))?@([^/@]*)");

  /**
   * Parses a principal name.
   *
   * @throws IllegalArgumentException if the name is malformed
   */
  public static KerberosName parse(String principal) {
    if (principal.indexOf('@') < 0) {
      return new KerberosName(principal, "", "");
    }
    Matcher parts = NAME_PATTERN.matcher(principal);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "Malformed Kerberos principal " + principal + ". The format is service/host@REALM");
    }
    String host = parts.group(2);
    return new KerberosName(parts.group(1), host == null ? "" : host, parts.group(3));
  }

  /** Returns whether the name has neither a host nor a realm. */
  public boolean isSimple() {
    return host.isEmpty() && realm.isEmpty();
  }

  @Override
  public String toString() {
    return service + (host.isEmpty() ? "" : "/" + host) + (realm.isEmpty() ? "" : "@" + realm);
  }
}
