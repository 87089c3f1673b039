package io.castellan.server.tls;

import io.netty.util.NetUtil;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import org.jspecify.annotations.Nullable;

/**
 * Matches a certificate against a host name or address by Apache ZooKeeper's rules. Kafka
 * connections use the JDK's check instead.
 */
final class ZkHostnameVerifier {
  private static final int DNS = 2;
  private static final int ADDRESS = 7;

  private ZkHostnameVerifier() {}

  /**
   * Returns whether a certificate is valid for this host.
   *
   * @param host a host name or IP address
   * @param lenient whether a host name may match the common name of a certificate that has only IP
   *     alternative names
   */
  static boolean matches(X509Certificate certificate, String host, boolean lenient)
      throws CertificateParsingException {
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
    boolean hidesCommonName = false;
    for (List<?> alternative : alternatives == null ? List.<List<?>>of() : alternatives) {
      int kind = (Integer) alternative.get(0);
      if (kind == (address == null ? DNS : ADDRESS)
          && matches(String.valueOf(alternative.get(1)), host, address)) {
        return true;
      }
      hidesCommonName |= kind == DNS || (kind == ADDRESS && (address != null || !lenient));
    }
    String commonName = hidesCommonName ? null : commonName(certificate);
    return commonName != null && matches(commonName, host, address);
  }

  private static boolean matches(String pattern, String host, byte @Nullable [] address) {
    return address == null
        ? matchesName(pattern, host)
        : Arrays.equals(address, NetUtil.createByteArrayFromIpAddressString(pattern));
  }

  /**
   * Matches a host name against a pattern whose first asterisk stands for any text within one
   * label.
   */
  static boolean matchesName(String pattern, String host) {
    String normalizedPattern = withoutDot(pattern.toLowerCase(Locale.ROOT));
    String normalizedHost = withoutDot(host.toLowerCase(Locale.ROOT));
    int star = normalizedPattern.indexOf('*');
    if (star < 0) {
      return normalizedPattern.equals(normalizedHost);
    }
    String suffix = normalizedPattern.substring(star + 1);
    int end = normalizedHost.length() - suffix.length();
    return end >= star
        && normalizedHost.startsWith(normalizedPattern.substring(0, star))
        && normalizedHost.endsWith(suffix)
        && !normalizedHost.substring(star, end).contains(".");
  }

  private static String withoutDot(String name) {
    return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
  }

  /**
   * Returns the most specific common name (CN) of the certificate's subject. That is the leftmost
   * CN, which has the highest index in an {@code LdapName}.
   */
  private static @Nullable String commonName(X509Certificate certificate) {
    try {
      LdapName subject = new LdapName(certificate.getSubjectX500Principal().getName());
      for (int i = subject.size() - 1; i >= 0; i--) {
        Attribute name = subject.getRdn(i).toAttributes().get("CN");
        if (name != null) {
          return String.valueOf(name.get());
        }
      }
      return null;
    } catch (NamingException e) {
      return null;
    }
  }
}
