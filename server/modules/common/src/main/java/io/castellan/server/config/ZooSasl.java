package io.castellan.server.config;

import org.jspecify.annotations.Nullable;

/**
 * SASL authentication of ZooKeeper clients.
 *
 * @param schemeServed whether ACLs may use the {@code sasl} scheme
 * @param jaasFile the JAAS file ({@code java.security.auth.login.config}), or null
 * @param section the server's section in that file
 * @param sectionNamed whether the section was configured explicitly and therefore must exist
 * @param superPassword the password of the user {@code super}, which overrides the file's; empty
 *     for none; secret
 * @param anyUser the ACL id that matches every SASL user, or empty
 * @param removeHost whether {@code zk/host@REALM} becomes {@code zk@REALM}
 * @param removeRealm whether {@code zk@REALM} becomes {@code zk}
 * @param authToLocal the rules that map a principal to a short name
 * @param fipsMode whether DIGEST-MD5 is disabled, because it uses MD5
 * @param keepsFailedClients whether the connection stays open after a failed authentication
 */
public record ZooSasl(
    boolean schemeServed,
    @Nullable String jaasFile,
    String section,
    boolean sectionNamed,
    String superPassword,
    String anyUser,
    boolean removeHost,
    boolean removeRealm,
    String authToLocal,
    boolean fipsMode,
    boolean keepsFailedClients) {
  private static final String SECTION = "zookeeper.sasl.serverconfig";

  static ZooSasl of(Settings settings, boolean schemeServed) {
    String superPassword = settings.getString("zookeeper.SASLAuthenticationProvider.superPassword");
    String anyUser = settings.getString("zookeeper.letAnySaslUserDoX");
    return new ZooSasl(
        schemeServed,
        settings.getString("java.security.auth.login.config"),
        settings.getText(SECTION),
        settings.isSet(SECTION),
        superPassword == null ? "" : superPassword,
        anyUser == null ? "" : anyUser,
        settings.getBoolean("zookeeper.kerberos.removeHostFromPrincipal"),
        settings.getBoolean("zookeeper.kerberos.removeRealmFromPrincipal"),
        settings.getText("zookeeper.security.auth_to_local"),
        settings.getBoolean("zookeeper.fips-mode"),
        settings.getBoolean("zookeeper.allowSaslFailedClients"));
  }

  /** Returns a description that does not contain the super user's password. */
  @Override
  public String toString() {
    return "ZooSasl[schemeServed="
        + schemeServed
        + ", jaasFile="
        + jaasFile
        + ", section="
        + section
        + ", superPassword="
        + (superPassword.isEmpty() ? "unset" : "[hidden]")
        + "]";
  }
}
