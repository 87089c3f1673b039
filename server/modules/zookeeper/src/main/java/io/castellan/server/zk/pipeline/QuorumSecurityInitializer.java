package io.castellan.server.zk.pipeline;

import io.castellan.server.auth.DigestMd5SaslMechanism;
import io.castellan.server.auth.GssapiSaslMechanism;
import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.KerberosClientLogin;
import io.castellan.server.auth.KerberosName;
import io.castellan.server.auth.PasswordSaslClientLogin;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.auth.SaslServerMechanism;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.config.ZooQuorumSasl;
import io.castellan.server.config.ZooTls;
import io.castellan.server.net.ChannelSecurityInitializer;
import io.castellan.server.net.TlsEndOfInputCloser;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.server.tls.TlsContext;
import io.castellan.server.tls.TlsHandshakeListener;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Sets up TLS and SASL between the servers of an ensemble. Each can be enabled or disabled with
 * three rolling restarts. First, all servers accept both secured and unsecured connections. Next,
 * they switch their outgoing connections to the new mode. Finally, they reject the old mode.
 */
public final class QuorumSecurityInitializer implements ChannelSecurityInitializer {
  /** The protocol and server name that both sides include in the DIGEST-MD5 hash. */
  private static final String PROTOCOL = "zookeeper-quorum";

  private static final String SERVER_NAME = "zk-quorum-sasl-md5";

  private final @Nullable TlsContext outboundTls;
  private final @Nullable ListenerTlsMode inboundTls;
  private final @Nullable SaslClientLogin login;
  private final @Nullable SaslServerMechanism serverMechanism;
  private final boolean required;

  private QuorumSecurityInitializer(
      ZooTls.Quorum tls, @Nullable ZooQuorumSasl sasl, Membership members) throws IOException {
    TlsContext tlsContext =
        tls.speaksTls() || tls.acceptsPlain()
            ? TlsContext.openForPeers(tls.tls(), "ZooKeeper quorum")
            : null;
    this.outboundTls = tls.speaksTls() ? tlsContext : null;
    this.inboundTls =
        tlsContext == null ? null : new ListenerTlsMode(tlsContext, tls.acceptsPlain());
    this.login = sasl == null || !sasl.proves() ? null : login(sasl);
    this.serverMechanism = sasl == null ? null : serverMechanism(sasl, members);
    this.required = sasl != null && sasl.requires();
  }

  /**
   * Creates the quorum security from the config, reading the key stores and the JAAS file.
   *
   * @param sasl null if quorum SASL is disabled
   * @param members the servers whose hosts are authorized in Kerberos principals
   * @throws ConfigException with a one-line message that names the key or JAAS section
   * @throws IOException if a file cannot be read
   */
  public static ChannelSecurityInitializer of(
      ZooTls.Quorum tls, @Nullable ZooQuorumSasl sasl, Membership members) throws IOException {
    return new QuorumSecurityInitializer(tls, sasl, members);
  }

  /** Fails for the SASL config as {@link #of} would, but does not log in to Kerberos. */
  public static void check(ZooQuorumSasl sasl, Membership members) throws IOException {
    if (sasl.proves() && !checkKerberos(section(sasl, sasl.learnerSection()))) {
      login(sasl);
    }
    if (!checkKerberos(section(sasl, sasl.serverSection()))) {
      serverMechanism(sasl, members).close();
    }
  }

  /** Checks the section's keytab, and returns whether it is a Kerberos login. */
  private static boolean checkKerberos(JaasSection section) {
    section.checkKeytab();
    return section.hasModule(GssapiSaslMechanism.LOGIN_MODULE);
  }

  private static SaslClientLogin login(ZooQuorumSasl sasl) throws IOException {
    JaasSection section = section(sasl, sasl.learnerSection());
    if (section.hasModule(GssapiSaslMechanism.LOGIN_MODULE)) {
      String servicePrincipal = sasl.servicePrincipal();
      // Append "@" to a principal that has no realm. Without it, the Kerberos name parser would
      // treat all of "service/host" as the service name.
      String principal = servicePrincipal.contains("@") ? servicePrincipal : servicePrincipal + "@";
      return new KerberosClientLogin(
          section, host -> KerberosName.parse(principal.replace("_HOST", host)));
    }
    String user = section.option("username");
    String password = section.option("password");
    if (user == null || password == null) {
      throw new ConfigException(
          "JAAS section " + section + " must define username and password for quorum SASL");
    }
    return new PasswordSaslClientLogin("DIGEST-MD5", PROTOCOL, SERVER_NAME, user, password);
  }

  private static SaslServerMechanism serverMechanism(ZooQuorumSasl sasl, Membership members)
      throws IOException {
    JaasSection section = section(sasl, sasl.serverSection());
    if (section.hasModule(GssapiSaslMechanism.LOGIN_MODULE)) {
      Set<String> hosts = new HashSet<>();
      for (ServerLine server : members.servers()) {
        server.addresses().forEach(address -> hosts.add(address.host()));
      }
      return GssapiSaslMechanism.login(
          section,
          UnaryOperator.identity(),
          principal -> hosts.contains(KerberosName.parse(principal).host()));
    }
    if (section.users().isEmpty()) {
      throw new ConfigException(
          "JAAS section "
              + section
              + " must define at least one user_<name> entry for quorum SASL");
    }
    if (sasl.fipsMode()) {
      throw new ConfigException(
          "quorum.auth.enableSasl=true uses DIGEST-MD5, which fips-mode forbids. Use Kerberos or"
              + " set fips-mode=false");
    }
    return new DigestMd5SaslMechanism(
        PROTOCOL, SERVER_NAME, section.users(), UnaryOperator.identity());
  }

  private static JaasSection section(ZooQuorumSasl sasl, String name) throws IOException {
    JaasSection section = JaasSection.read(sasl.jaasFile(), name);
    if (section == null) {
      throw new ConfigException(
          "quorum.auth.enableSasl is true, but there is no section "
              + name
              + " in the JAAS file "
              + sasl.jaasFile());
    }
    return section;
  }

  @Override
  public void onAccepted(Channel channel) {
    if (inboundTls != null) {
      inboundTls.prepare(channel, TlsHandshakeListener.NO_OP);
      // In a leader election, the server with the lower ID disconnects right after its initial
      // message. This server must still receive that message, so that it connects back.
      TlsEndOfInputCloser.install(channel);
    }
    if (serverMechanism != null) {
      channel.pipeline().addLast(new QuorumAuthHandler(serverMechanism, required));
    }
  }

  @Override
  public void onConnecting(Channel channel, InetSocketAddress address) {
    if (outboundTls != null) {
      outboundTls.connect(channel, address.getHostString(), address.getPort());
    }
    if (login != null) {
      channel.pipeline().addLast(new QuorumAuthClientHandler(login, address.getHostString()));
    }
  }
}
