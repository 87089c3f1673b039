package io.castellan.server.config;

import java.util.List;

/**
 * The TLS config for a listening port or for outgoing connections.
 *
 * @param keys the key store with this side's private key and certificate chain
 * @param trust the trust store; the JVM's default is used if it is not configured
 * @param protocols the enabled protocols, such as {@code TLSv1.2}; empty for the JVM's defaults
 * @param cipherSuites the enabled cipher suites; empty for the JVM's defaults
 * @param clientCertificates whether a port requests client certificates
 * @param names the hostname verification config
 * @param revocation the certificate revocation checks
 * @param reloads whether the stores are reloaded when their files change
 * @param algorithms the JCA implementations to use
 */
public record TlsSettings(
    TlsStore keys,
    TlsStore trust,
    List<String> protocols,
    List<String> cipherSuites,
    ClientCertificates clientCertificates,
    Names names,
    Revocation revocation,
    boolean reloads,
    Algorithms algorithms) {

  /** Creates a TLS config that uses the default JCA algorithms. */
  public TlsSettings(
      TlsStore keys,
      TlsStore trust,
      List<String> protocols,
      List<String> cipherSuites,
      ClientCertificates clientCertificates,
      Names names,
      Revocation revocation,
      boolean reloads) {
    this(
        keys,
        trust,
        protocols,
        cipherSuites,
        clientCertificates,
        names,
        revocation,
        reloads,
        Algorithms.DEFAULT);
  }

  /** Returns a copy with another client authentication mode. */
  public TlsSettings withClientCertificates(ClientCertificates clientAuth) {
    return new TlsSettings(
        keys, trust, protocols, cipherSuites, clientAuth, names, revocation, reloads, algorithms);
  }

  /** The client authentication mode of a port. */
  public enum ClientCertificates {
    /** No client certificate is requested. */
    NONE,
    /** A client certificate is requested but optional. */
    WANTED,
    /** A client certificate is required. */
    NEEDED
  }

  /**
   * The hostname verification config.
   *
   * @param ofServers whether the certificates of servers are verified against their host
   * @param ofClients whether the certificates of clients are verified against their host
   * @param lookedUp whether an address is resolved to a host name by reverse DNS
   * @param rules how a certificate is matched against a host
   */
  public record Names(boolean ofServers, boolean ofClients, boolean lookedUp, NameRules rules) {
    /**
     * Creates a hostname verification config with the default rules. If reverse DNS lookups are
     * disabled, the JDK's rules apply. Otherwise ZooKeeper's rules apply, because the JDK cannot do
     * such lookups.
     */
    public Names(boolean ofServers, boolean ofClients, boolean lookedUp) {
      this(ofServers, ofClients, lookedUp, lookedUp ? NameRules.ZOOKEEPER_LENIENT : NameRules.JDK);
    }
  }

  /** The rules for TLS hostname verification. */
  public enum NameRules {
    /**
     * The JDK's hostname verification for HTTPS. Apache Kafka uses it, and so does Apache ZooKeeper
     * in FIPS mode.
     */
    JDK,
    /**
     * Apache ZooKeeper's own hostname verification. A certificate may match either the host name or
     * its IP address. The common name is checked only if the certificate has no DNS or IP subject
     * alternative names.
     */
    ZOOKEEPER,
    /**
     * A more lenient variant of Apache ZooKeeper's hostname verification ({@link #ZOOKEEPER}). Like
     * the JDK, it checks the common name whenever the certificate has no DNS subject alternative
     * names. It accepts every certificate that ZooKeeper 3.8 or 3.9 accepts by default.
     */
    ZOOKEEPER_LENIENT
  }

  /**
   * The JCA algorithm names that an SSLContext is built from.
   *
   * @param protocol the context's protocol, which determines the enabled protocols only if none are
   *     listed
   * @param provider the context's provider; empty for BoringSSL or the JVM's preferred one
   * @param secureRandom the SecureRandom algorithm; empty for the JVM's default
   */
  public record Algorithms(
      String protocol,
      String provider,
      String keyManager,
      String trustManager,
      String secureRandom) {
    /** The JCA algorithms used for TLS when none are configured. */
    public static final Algorithms DEFAULT = new Algorithms("TLS", "", "PKIX", "PKIX", "");

    /** The default algorithms, with the JVM's preferred provider and never BoringSSL. */
    public static final Algorithms JDK = new Algorithms("TLS", "JDK", "PKIX", "PKIX", "");
  }

  /**
   * The certificate revocation checks.
   *
   * @param byList whether the CRLs named in the certificates are checked
   * @param byQuestion whether OCSP is used
   */
  public record Revocation(boolean byList, boolean byQuestion) {}
}
