package io.castellan.server.console.client;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.config.ConsoleKafkaConnectionConfig;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.KafkaAcl;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.IpAddresses;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Denies access to a web console user who might gain permissions by going through the console.
 * Brokers see only the console's IP address, so they cannot apply host-specific ACLs to the address
 * of the user's browser. Thread-safe.
 */
public final class KafkaHostAclChecker implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(KafkaHostAclChecker.class);
  private static final String USER_TYPE = "User:";

  private final ClusterConnectionConfig cluster;
  private final KafkaAclLoader loader;

  /** Creates the host ACL check. It does not connect to the cluster until it needs the ACLs. */
  public KafkaHostAclChecker(ClusterConnectionConfig cluster) {
    this.cluster = cluster;
    this.loader = new KafkaAclLoader(cluster);
  }

  /**
   * Throws a {@link OperationException} unless the user may use the console from the given address.
   *
   * @param userNames the names that brokers may know the user by; empty if it could be any name
   * @param clientAddress the address of the browser or API client; null if it is not known
   */
  public void check(
      KafkaClusterClient userClient, Set<String> userNames, @Nullable String clientAddress) {
    ConsoleConfig config = cluster.config();
    ConsoleKafkaConnectionConfig access = config.kafka();
    // Loopback clients skip the check: they run on the web console's machine, so they could connect
    // to the brokers from that address anyway.
    if (access == null
        || !access.restrictsAccess()
        || !config.checksHostAcls()
        || IpAddresses.isLoopback(clientAddress)
        || isSuperUser(userNames)) {
      return;
    }
    List<KafkaAcl> acls = loader.load(userClient);
    if (acls == null) {
      throw OperationException.forbidden(
          "The console cannot read Kafka's ACLs to check that they allow your address. An operator"
              + " must give it credentials with Describe permission on the cluster, in"
              + " castellan.console.command.config.");
    }
    KafkaAcl bypassed =
        new HostAclComparison(config.kafkaSourceAddresses(), clientAddress)
            .findBypassedAcl(acls, principal -> mayBeUser(principal, userNames));
    if (bypassed != null) {
      log.info(
          "Refused a web console user who has a host-specific ACL. Brokers would check that ACL against the console's address instead of the user's. Remove the host from the ACL, or set castellan.console.kafka.host.acl.check.enabled=false client={} aclPrincipal={} aclHost={}"
              + " aclResource={}",
          clientAddress == null ? "(proxy)" : clientAddress,
          bypassed.principal(),
          bypassed.host(),
          bypassed.resource().name());
      throw OperationException.forbidden(
          "Your Kafka ACLs depend on the host, and the console might get permissions that "
              + (clientAddress == null ? "your address behind the proxy" : clientAddress)
              + " does not have. Connect from a host that the ACLs allow, or ask an operator: the"
              + " server's log names the ACL.");
    }
  }

  private boolean isSuperUser(Set<String> userNames) {
    Set<String> superUsers = cluster.servers().superUsers();
    return !userNames.isEmpty()
        && userNames.stream().allMatch(name -> superUsers.contains(USER_TYPE + name));
  }

  /**
   * Returns whether an ACL's principal could refer to the user. A principal whose type is not User
   * always could, because it might be a group that a custom authorizer defines.
   */
  private static boolean mayBeUser(String principal, Set<String> userNames) {
    return userNames.isEmpty()
        || !principal.startsWith(USER_TYPE)
        || userNames.contains(principal.substring(USER_TYPE.length()));
  }

  @Override
  public void close() {
    loader.close();
  }
}
