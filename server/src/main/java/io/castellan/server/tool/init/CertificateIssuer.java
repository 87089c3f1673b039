package io.castellan.server.tool.init;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.castellan.server.config.ConfigException;
import io.castellan.server.tls.TlsIdentity;
import io.netty.util.NetUtil;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * Issues P-256 certificates (RFC 5280). The JDK generates the keys, signs, and parses the result,
 * but has no public API that lays out a certificate's fields. Bouncy Castle would add megabytes for
 * that, and keytool several JVM starts for each node.
 */
final class CertificateIssuer {
  private static final int INTEGER = 0x02;
  private static final int BIT_STRING = 0x03;
  private static final int OCTET_STRING = 0x04;
  private static final int OBJECT_ID = 0x06;
  private static final int UTC_TIME = 0x17;
  private static final int GENERALIZED_TIME = 0x18;
  private static final int SEQUENCE = 0x30;
  private static final int KEY_ID = 0x80;
  private static final int DNS_NAME = 0x82;
  private static final int IP_ADDRESS = 0x87;
  private static final int VERSION = 0xa0;
  private static final int EXTENSIONS = 0xa3;

  // The extensions' object identifiers, below 2.5.29.
  private static final int SUBJECT_KEY_ID = 14;
  private static final int KEY_USAGE = 15;
  private static final int ALTERNATIVE_NAMES = 17;
  private static final int BASIC_CONSTRAINTS = 19;
  private static final int AUTHORITY_KEY_ID = 35;
  private static final int EXTENDED_KEY_USAGE = 37;

  private static final byte[] TRUE = hex("0101ff");
  private static final byte[] ECDSA_WITH_SHA256 =
      der(SEQUENCE, der(OBJECT_ID, hex("2a8648ce3d040302")));
  private static final byte[] SERVER_AUTH = der(OBJECT_ID, hex("2b06010505070301"));
  private static final byte[] DIGITAL_SIGNATURE = der(BIT_STRING, hex("0780"));
  private static final byte[] CERTIFICATE_AND_CRL_SIGNING = der(BIT_STRING, hex("0106"));

  /** A certificate is valid from this long ago, for machines whose clocks are behind. */
  private static final Duration CLOCK_SKEW = Duration.ofDays(1);

  private static final SecureRandom RANDOM = new SecureRandom();

  private CertificateIssuer() {}

  /** Returns a self-signed authority, which may not have others below it. */
  static TlsIdentity authority(String name, Instant expiry) {
    return issue(
        null,
        name,
        expiry,
        concat(
            extension(BASIC_CONSTRAINTS, true, der(SEQUENCE, TRUE, der(INTEGER, hex("00")))),
            extension(KEY_USAGE, true, CERTIFICATE_AND_CRL_SIGNING)));
  }

  /**
   * Returns the identity of a server with these host names or addresses. It does not outlive its
   * authority.
   */
  static TlsIdentity server(
      TlsIdentity authority, String name, List<String> hosts, Instant expiry) {
    byte[][] names =
        hosts.stream().distinct().map(CertificateIssuer::alternativeName).toArray(byte[][]::new);
    return issue(
        authority,
        name,
        expiry.isAfter(authority.expiry()) ? authority.expiry() : expiry,
        concat(
            extension(BASIC_CONSTRAINTS, true, der(SEQUENCE)),
            extension(KEY_USAGE, true, DIGITAL_SIGNATURE),
            extension(EXTENDED_KEY_USAGE, false, der(SEQUENCE, SERVER_AUTH)),
            extension(ALTERNATIVE_NAMES, false, der(SEQUENCE, names))));
  }

  private static TlsIdentity issue(
      @Nullable TlsIdentity issuer, String name, Instant expiry, byte[] extensions) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      KeyPair keys = generator.generateKeyPair();
      X500Principal subject = new X500Principal("CN=" + name);
      PublicKey issuerKey = issuer == null ? keys.getPublic() : issuer.certificate().getPublicKey();
      byte[] keyIds =
          concat(
              extension(SUBJECT_KEY_ID, false, der(OCTET_STRING, keyId(keys.getPublic()))),
              extension(AUTHORITY_KEY_ID, false, der(SEQUENCE, der(KEY_ID, keyId(issuerKey)))));
      byte[] toBeSigned =
          der(
              SEQUENCE,
              der(VERSION, der(INTEGER, hex("02"))),
              der(INTEGER, new BigInteger(126, RANDOM).setBit(126).toByteArray()),
              ECDSA_WITH_SHA256,
              (issuer == null ? subject : issuer.certificate().getSubjectX500Principal())
                  .getEncoded(),
              der(SEQUENCE, time(Instant.now().minus(CLOCK_SKEW)), time(expiry)),
              subject.getEncoded(),
              keys.getPublic().getEncoded(),
              der(EXTENSIONS, der(SEQUENCE, extensions, keyIds)));
      Signature signer = Signature.getInstance("SHA256withECDSA");
      signer.initSign(issuer == null ? keys.getPrivate() : issuer.key());
      signer.update(toBeSigned);
      byte[] encoded =
          der(SEQUENCE, toBeSigned, ECDSA_WITH_SHA256, der(BIT_STRING, hex("00"), signer.sign()));
      var certificate =
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(encoded));
      return new TlsIdentity(keys.getPrivate(), List.of((X509Certificate) certificate));
    } catch (GeneralSecurityException e) {
      throw new ConfigException(
          "Cannot issue a certificate (" + e.getMessage() + "). Give your own with --cert");
    }
  }

  private static byte[] alternativeName(String host) {
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    return address == null ? der(DNS_NAME, host.getBytes(US_ASCII)) : der(IP_ADDRESS, address);
  }

  private static byte[] keyId(PublicKey key) throws GeneralSecurityException {
    return Arrays.copyOf(MessageDigest.getInstance("SHA-256").digest(key.getEncoded()), 20);
  }

  private static byte[] extension(int id, boolean critical, byte[] value) {
    return der(
        SEQUENCE,
        der(OBJECT_ID, hex("551d"), new byte[] {(byte) id}),
        critical ? TRUE : new byte[0],
        der(OCTET_STRING, value));
  }

  /** Years before 2050 have two digits (RFC 5280, 4.1.2.5). */
  private static byte[] time(Instant instant) {
    var utc = instant.atOffset(ZoneOffset.UTC);
    String text = DateTimeFormatter.ofPattern("uuuuMMddHHmmss'Z'", Locale.ROOT).format(utc);
    return utc.getYear() < 2050
        ? der(UTC_TIME, text.substring(2).getBytes(US_ASCII))
        : der(GENERALIZED_TIME, text.getBytes(US_ASCII));
  }

  /** Returns a DER element of less than 64 KiB. */
  private static byte[] der(int tag, byte[]... parts) {
    byte[] contents = concat(parts);
    String header =
        contents.length < 0x80 ? "%02x%02x" : contents.length < 0x100 ? "%02x81%02x" : "%02x82%04x";
    return concat(hex(header.formatted(tag, contents.length)), contents);
  }

  private static byte[] concat(byte[]... parts) {
    var out = new ByteArrayOutputStream();
    Stream.of(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }
}
