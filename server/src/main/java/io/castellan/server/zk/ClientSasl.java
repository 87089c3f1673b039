package io.castellan.server.zk;

import io.castellan.server.auth.DigestMd5;
import io.castellan.server.auth.Gssapi;
import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.KerberosName;
import io.castellan.server.auth.SaslExchange;
import io.castellan.server.auth.SaslMechanism;
import io.castellan.server.auth.ShortNames;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ZooAuth;
import io.castellan.server.config.ZooSasl;
import io.castellan.server.zk.auth.DigestScheme;
import io.castellan.server.zk.auth.SaslScheme;
import io.castellan.server.zk.request.SaslStep;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.jute.JuteException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import javax.security.auth.kerberos.KerberosPrincipal;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates ZooKeeper clients with SASL. Immutable and thread-safe; each connection has its own
 * {@link Exchange}.
 *
 * <p>An exchange runs on its connection's event loop. It only computes hashes or decrypts a
 * Kerberos ticket, and reads no file other than a keytab.
 */
final class ClientSasl {
  private static final Logger log = LoggerFactory.getLogger(ClientSasl.class);

  /**
   * The protocol and server name that Apache ZooKeeper's clients and servers use for DIGEST-MD5.
   */
  private static final String PROTOCOL = "zookeeper";

  private static final String SERVER_NAME = "zk-sasl-md5";

  /** Apache ZooKeeper's login module. Only its JAAS options are read; the class is never loaded. */
  private static final String DIGEST_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule";

  private static final String SUPER = "super";

  private final @Nullable SaslMechanism mechanism;
  private final Set<String> superUsers;
  private final boolean keepsFailedClients;
  private final boolean required;

  private ClientSasl(@Nullable SaslMechanism mechanism, ZooAuth auth) {
    this.mechanism = mechanism;
    this.superUsers = auth.superUsers();
    this.required = auth.required().enabled() && auth.required().schemes().contains("sasl");
    this.keepsFailedClients = auth.sasl().keepsFailedClients() && !required;
  }

  /**
   * Sets up SASL from the server's JAAS section: GSSAPI if the section has a Kerberos login,
   * DIGEST-MD5 if it lists users, and no SASL if the section does not exist.
   *
   * @throws IOException if the JAAS file cannot be read or the login fails
   * @throws ConfigException if an explicitly named section is missing, or the section has no
   *     supported login module
   */
  static ClientSasl open(ZooAuth auth) throws IOException {
    ZooSasl sasl = auth.sasl();
    JaasSection section = JaasSection.read(sasl.jaasFile(), sasl.section());
    if (section == null) {
      if (sasl.sectionNamed()) {
        throw new ConfigException(
            "zookeeper.sasl.serverconfig names the JAAS section "
                + sasl.section()
                + ", but "
                + (sasl.jaasFile() == null
                    ? "java.security.auth.login.config is not set. Set it to a JAAS file that has"
                          + " this section"
                    : sasl.jaasFile()
                        + " has no such section. Add the section or correct the name"));
      }
      return new ClientSasl(null, auth);
    }
    SaslMechanism mechanism = mechanism(section, sasl);
    log.info(
        "Configured SASL authentication for ZooKeeper clients mechanism={} jaasSection={}",
        mechanism.name(),
        section.name());
    return new ClientSasl(mechanism, auth);
  }

  private static SaslMechanism mechanism(JaasSection section, ZooSasl sasl) throws IOException {
    UnaryOperator<String> naming = naming(sasl);
    if (section.has(Gssapi.LOGIN_MODULE)) {
      return Gssapi.login(section, naming);
    }
    if (section.has(DIGEST_MODULE)) {
      Map<String, String> users = section.users();
      if (users.containsKey(SUPER) && !sasl.superPassword().isEmpty()) {
        users.put(SUPER, sasl.superPassword());
      }
      return sasl.fipsMode()
          ? new SwitchedOff()
          : new DigestMd5(PROTOCOL, SERVER_NAME, users, naming);
    }
    throw new ConfigException(
        "JAAS section "
            + section
            + " has no supported login module. Use "
            + Gssapi.LOGIN_MODULE
            + " or "
            + DIGEST_MODULE
            + "; other modules cannot be loaded");
  }

  private static UnaryOperator<String> naming(ZooSasl sasl) {
    ShortNames rules;
    try {
      rules = ShortNames.parse(sasl.authToLocal(), defaultRealm());
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          "Invalid rule in zookeeper.security.auth_to_local: " + e.getMessage());
    }
    return text -> name(text, rules, sasl);
  }

  /**
   * Maps a principal to the name used in its {@code sasl} id: the auth_to_local short name,
   * followed by the host and realm unless they are configured to be removed.
   */
  private static String name(String text, ShortNames rules, ZooSasl sasl) {
    KerberosName principal = KerberosName.parse(text);
    String shortName = rules.of(principal);
    if (shortName == null) {
      return text;
    }
    return new KerberosName(
            shortName,
            sasl.removeHost() ? "" : principal.host(),
            sasl.removeRealm() ? "" : principal.realm())
        .toString();
  }

  /**
   * Returns the default realm from krb5.conf, which the JDK appends to a principal that has no
   * realm.
   */
  private static String defaultRealm() {
    try {
      return new KerberosPrincipal("any").getRealm();
    } catch (IllegalArgumentException noRealm) {
      return "";
    }
  }

  /** Replaces DIGEST-MD5 in FIPS mode. Every exchange fails, as in Apache ZooKeeper. */
  private record SwitchedOff() implements SaslMechanism {
    @Override
    public String name() {
      return "none (DIGEST-MD5 is disabled by zookeeper.fips-mode)";
    }

    @Override
    public SaslExchange begin() throws SaslException {
      throw new SaslException("DIGEST-MD5 is disabled by zookeeper.fips-mode");
    }
  }

  /** Creates the SASL exchange for a new connection. */
  Exchange begin() {
    return new Exchange();
  }

  /** The SASL exchange of one connection. Owned by the connection's event loop. */
  final class Exchange {
    private @Nullable SaslExchange exchange;

    /**
     * Evaluates a client's token.
     *
     * @throws JuteException if the token is null; Apache ZooKeeper closes the connection too
     */
    SaslStep answer(byte @Nullable [] token, String peer) {
      if (token == null) {
        throw JuteException.of("SASL token length", -1, ">= 0");
      }
      if (mechanism == null) {
        // Apache ZooKeeper also sends a null token and leaves the client to detect the failure.
        log.warn(
            "Ignoring SASL token because the server has no JAAS section; check"
                + " java.security.auth.login.config client={}",
            peer);
        return SaslStep.answered(null, List.of());
      }
      try {
        SaslExchange mine = exchange;
        if (mine == null) {
          mine = mechanism.begin();
          exchange = mine;
        }
        byte[] answer = mine.answer(token);
        return SaslStep.answered(answer, mine.isComplete() ? proved(mine) : List.of());
      } catch (SaslException | IllegalArgumentException e) {
        return failed(e, peer);
      }
    }

    private List<Id> proved(SaslExchange complete) {
      String name = complete.authorizationId();
      List<Id> proved = new ArrayList<>(List.of(new Id(SaslScheme.NAME, name)));
      if (superUsers.contains(name)) {
        proved.add(DigestScheme.SUPER);
      }
      return proved;
    }

    private SaslStep failed(Exception e, String peer) {
      if (keepsFailedClients) {
        log.warn(
            "SASL authentication failed, keeping the connection open because allowSaslFailedClients"
                + " is set: {} client={}",
            e.getMessage(),
            peer);
        return SaslStep.answered(null, List.of());
      }
      log.warn(
          "Closing connection because SASL authentication failed: {} client={}",
          e.getMessage(),
          peer);
      return SaslStep.failed(
          required ? KeeperError.SESSION_CLOSED_REQUIRE_SASL_AUTH : KeeperError.AUTH_FAILED);
    }

    /** Releases the exchange's resources after the connection has closed. */
    void close() {
      if (exchange != null) {
        exchange.close();
      }
    }
  }
}
