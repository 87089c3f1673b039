package io.castellan.server.config;

import java.util.List;

/**
 * How one side of TLS connections is set up: of a port, or of the connections that we make.
 *
 * @param keys the own key and its certificates
 * @param trust whom to believe; the JVM's own list when none is given
 * @param protocols such as {@code TLSv1.2}; empty for those that the JVM holds safe
 * @param cipherSuites by their standard names; empty for those that the JVM holds safe
 * @param clientCertificates what a port asks of its clients
 * @param names whose certificates must name the host that they come from
 * @param revocation how to find out that a certificate was withdrawn
 * @param reloads whether stores are read anew when their files have changed
 * @param algorithms which JCA implementations to use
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

  /** Settings that use the default algorithms. */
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

  /** The same, with something else asked of clients. */
  public TlsSettings withClientCertificates(ClientCertificates asked) {
    return new TlsSettings(
        keys, trust, protocols, cipherSuites, asked, names, revocation, reloads, algorithms);
  }

  /** What a port asks of its clients. */
  public enum ClientCertificates {
    /** Nothing. */
    NONE,
    /** A certificate, if they have one. */
    WANTED,
    /** A certificate. */
    NEEDED
  }

  /**
   * Whose certificates must name the host that they come from.
   *
   * @param ofServers those of servers that we connect to
   * @param ofClients those of clients that connect to us
   * @param lookedUp whether the name service is asked for the name of an address
   * @param rules how a certificate is compared with a host
   */
  public record Names(boolean ofServers, boolean ofClients, boolean lookedUp, NameRules rules) {
    /** With the JDK's rules, or ZooKeeper's if reverse lookups are wanted, which the JDK lacks. */
    public Names(boolean ofServers, boolean ofClients, boolean lookedUp) {
      this(ofServers, ofClients, lookedUp, lookedUp ? NameRules.ZOOKEEPER_LENIENT : NameRules.JDK);
    }
  }

  /** How a certificate is compared with a host. */
  public enum NameRules {
    /** The JDK's HTTPS check, as in Apache Kafka and in Apache ZooKeeper's FIPS mode. */
    JDK,
    /**
     * Apache ZooKeeper's own check: a host name also matches through its address, and the common
     * name counts only in a certificate without DNS and IP alternative names.
     */
    ZOOKEEPER,
    /**
     * As {@link #ZOOKEEPER}, but only DNS alternative names hide the common name, as in the JDK.
     * This accepts what either ZooKeeper 3.8 or 3.9 accepts by default.
     */
    ZOOKEEPER_LENIENT
  }

  /**
   * The JCA names that a TLS context is built from.
   *
   * @param protocol of the context; it selects the protocols only if none are listed
   * @param provider of the context; empty for the JVM's preferred one
   * @param secureRandom empty for the JVM's default
   */
  public record Algorithms(
      String protocol,
      String provider,
      String keyManager,
      String trustManager,
      String secureRandom) {
    /** What is used when nothing is configured. */
    public static final Algorithms DEFAULT = new Algorithms("TLS", "", "PKIX", "PKIX", "");
  }

  /**
   * How to find out that a certificate was withdrawn.
   *
   * @param byList by the lists that the certificates name
   * @param byQuestion by asking their issuer (OCSP)
   */
  public record Revocation(boolean byList, boolean byQuestion) {}
}
