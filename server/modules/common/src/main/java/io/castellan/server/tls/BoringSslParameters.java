package io.castellan.server.tls;

import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * The protocols, cipher suites and key exchange groups with which BoringSSL matches a config of the
 * JDK. They are read from the JDK's own engines, so {@code jdk.tls.disabledAlgorithms} applies to
 * both providers.
 */
record BoringSslParameters(List<String> protocols, List<String> cipherSuites, List<String> groups) {
  private static final String TLS_1_2 = "TLSv1.2";
  private static final String TLS_1_3 = "TLSv1.3";

  /** A signal in the cipher suite list (RFC 5746), which BoringSSL handles by itself. */
  private static final String RENEGOTIATION_SCSV = "TLS_EMPTY_RENEGOTIATION_INFO_SCSV";

  /**
   * The TLS 1.3 cipher suites and their IANA codes. BoringSSL enables either all of them or none.
   */
  private static final Map<String, Integer> TLS_1_3_SUITES =
      Map.of(
          "TLS_AES_128_GCM_SHA256", 0x1301,
          "TLS_AES_256_GCM_SHA384", 0x1302,
          "TLS_CHACHA20_POLY1305_SHA256", 0x1303);

  /**
   * The TLS 1.2 cipher suites that the JDK prefers most. A client that offers none of them is
   * served by the JDK's TLS instead of BoringSSL.
   */
  private static final Map<String, Integer> TLS_1_2_SUITES =
      Map.of(
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", 0xc02b,
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", 0xc02c,
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256", 0xcca9,
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", 0xc02f,
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384", 0xc030,
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256", 0xcca8);

  private record Group(String name, int code) {}

  /** The TLS key exchange groups, in order of preference. */
  private static final List<Group> GROUPS =
      List.of(
          new Group("X25519MLKEM768", 0x11ec),
          new Group("x25519", 29),
          new Group("secp256r1", 23),
          new Group("secp384r1", 24),
          new Group("secp521r1", 25));

  /**
   * Returns the BoringSSL parameters that match a listener's config in the JDK.
   *
   * @param configured an engine with the configured protocols and cipher suites
   * @param defaults an engine with the JDK's defaults, from which disabled algorithms are missing
   * @param explicitSuites whether the operator has listed the cipher suites
   * @param jdkHello the ClientHello that the JDK sends as a client
   */
  static BoringSslParameters of(
      SSLEngine configured, SSLEngine defaults, boolean explicitSuites, ClientHello jdkHello)
      throws BoringSslUnusableException {
    List<String> suites = new ArrayList<>();
    for (String suite : configured.getEnabledCipherSuites()) {
      if (supports(suite)) {
        suites.add(suite);
      } else if (explicitSuites && !suite.equals(RENEGOTIATION_SCSV)) {
        throw new BoringSslUnusableException("the cipher suite " + suite + " is configured");
      }
    }
    suites.retainAll(List.of(defaults.getEnabledCipherSuites()));
    List<String> protocols = new ArrayList<>(List.of(configured.getEnabledProtocols()));
    protocols.retainAll(List.of(defaults.getEnabledProtocols()));
    for (String protocol : protocols) {
      if (!protocol.equals(TLS_1_2) && !protocol.equals(TLS_1_3)) {
        throw new BoringSslUnusableException("the protocol " + protocol + " is enabled");
      }
    }
    if (!protocols.contains(TLS_1_2) || Collections.disjoint(suites, TLS_1_2_SUITES.keySet())) {
      protocols.remove(TLS_1_2);
      suites.removeAll(TLS_1_2_SUITES.keySet());
    }
    if (!protocols.contains(TLS_1_3) || Collections.disjoint(suites, TLS_1_3_SUITES.keySet())) {
      protocols.remove(TLS_1_3);
      suites.removeAll(TLS_1_3_SUITES.keySet());
    } else if (!suites.containsAll(TLS_1_3_SUITES.keySet())) {
      throw new BoringSslUnusableException("only some of the TLS 1.3 cipher suites are enabled");
    }
    List<String> groups =
        GROUPS.stream()
            .filter(group -> jdkHello.groups().contains(group.code()))
            .map(Group::name)
            .toList();
    if (protocols.isEmpty() || groups.isEmpty()) {
      throw new BoringSslUnusableException(
          "none of BoringSSL's protocols, cipher suites or key exchange groups is enabled");
    }
    for (BoringSslKeyType type : BoringSslKeyType.values()) {
      if (!type.areAllSchemesOfferedBy(jdkHello, protocols.contains(TLS_1_2))) {
        throw new BoringSslUnusableException(
            "jdk.tls.disabledAlgorithms restricts the signature schemes of " + type + " keys");
      }
    }
    return new BoringSslParameters(List.copyOf(protocols), List.copyOf(suites), groups);
  }

  /**
   * Returns the first record that a JDK client engine sends. Nothing else tells which groups and
   * signature schemes are enabled.
   */
  static ByteBuffer firstRecordOf(SSLEngine client) throws BoringSslUnusableException {
    ByteBuffer record = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
    try {
      client.wrap(ByteBuffer.allocate(0), record);
    } catch (SSLException e) {
      throw new BoringSslUnusableException(String.valueOf(e.getMessage()));
    }
    return record.flip();
  }

  /** Parses the result of {@link #firstRecordOf}. */
  static ClientHello parse(ByteBuffer record) throws BoringSslUnusableException {
    ClientHello hello = ClientHello.parse(Unpooled.wrappedBuffer(record));
    if (hello == null) {
      throw new BoringSslUnusableException("neither TLS 1.2 nor TLS 1.3 is enabled");
    }
    return hello;
  }

  /** Returns whether BoringSSL is used for a cipher suite. */
  private static boolean supports(String cipherSuite) {
    return TLS_1_3_SUITES.containsKey(cipherSuite) || TLS_1_2_SUITES.containsKey(cipherSuite);
  }

  /**
   * Returns whether the client and BoringSSL have a protocol version, cipher suite, key exchange
   * group and signature scheme in common.
   */
  boolean canNegotiate(ClientHello hello, BoringSslKeyType key) {
    boolean tls13 = protocols.contains(TLS_1_3) && hello.versions().contains(ClientHello.TLS_1_3);
    if (hello.limitsRecordSize() || !(tls13 || hello.versions().contains(ClientHello.TLS_1_2))) {
      return false;
    }
    Map<String, Integer> codes = tls13 ? TLS_1_3_SUITES : TLS_1_2_SUITES;
    return key.canSignFor(hello, tls13)
        && cipherSuites.stream()
            .filter(suite -> tls13 || key.supportsCipherSuite(suite))
            .map(codes::get)
            .filter(Objects::nonNull)
            .anyMatch(hello.cipherSuites()::contains)
        && GROUPS.stream()
            .anyMatch(
                group -> groups.contains(group.name()) && hello.groups().contains(group.code()));
  }
}
