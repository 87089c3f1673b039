package io.castellan.compat.harness;

import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.kerby.kerberos.kerb.KrbException;
import org.apache.kerby.kerberos.kerb.client.KrbConfig;
import org.apache.kerby.kerberos.kerb.server.SimpleKdcServer;

/** An in-process Kerberos KDC with its own test realm. */
public final class EmbeddedKdc implements AutoCloseable {
  public static final String REALM = "CASTELLAN.EXAMPLE";

  private final SimpleKdcServer server = new SimpleKdcServer(new KrbConfig());
  private final Path directory;
  private final Path krb5;

  /**
   * Starts the KDC.
   *
   * @param directory the directory for its config and keytabs
   */
  public EmbeddedKdc(Path directory) throws KrbException, IOException {
    this.directory = directory;
    int port = FreePorts.free();
    server.setKdcRealm(REALM);
    server.setKdcHost("127.0.0.1");
    server.setAllowUdp(false);
    server.setKdcTcpPort(port);
    server.setWorkDir(directory.toFile());
    server.init();
    server.start();
    krb5 =
        Files.writeString(
            directory.resolve("krb5.conf"),
            """
            [libdefaults]
              default_realm = %1$s
              udp_preference_limit = 1
              dns_lookup_kdc = false
            [realms]
              %1$s = {
                kdc = 127.0.0.1:%2$d
              }
            """
                .formatted(REALM, port));
  }

  /**
   * Creates a principal and its keytab, and returns the JAAS login module entry for it.
   *
   * @param principal the principal name without the realm
   */
  public String createJaasLogin(String principal) throws KrbException {
    Path keytab = directory.resolve(principal.replace('/', '-') + ".keytab");
    server.createPrincipal(principal, principal + "-secret");
    server.exportPrincipal(principal, keytab.toFile());
    return "com.sun.security.auth.module.Krb5LoginModule required"
        + " useKeyTab=true storeKey=true useTicketCache=false doNotPrompt=true"
        + " keyTab=\"%s\" principal=\"%s@%s\";".formatted(keytab, principal, REALM);
  }

  /** Returns the JVM option that points a process at this KDC. */
  public String jvmOption() {
    return "-Djava.security.krb5.conf=" + krb5;
  }

  @Override
  public void close() {
    try {
      server.stop();
    } catch (KrbException e) {
      throw new IllegalStateException(e);
    }
  }
}
