package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.config.AuthorizerSettings;
import io.castellan.server.kafka.Authorizer;
import io.castellan.server.kafka.ConnectionIdentity;
import io.castellan.server.kafka.acl.AclTable;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authorizes requests by the cluster's ACLs, as Apache Kafka's AclAuthorizer does. Super users may
 * do everything. Denials are logged at INFO and permitted operations at DEBUG. Thread-safe.
 */
final class AclAuthorizer implements Authorizer {
  private static final Logger log = LoggerFactory.getLogger("kafka.authorizer.logger");

  // Apache Kafka's wording, which existing log parsers and alerts match.
  private static final String DETAILS =
      " Operation = {} from host = {} on resource = {}:LITERAL:{} for request = {}"
          + " with resourceRefCount = 1";
  private static final String DENIED = "Principal = {} is Denied" + DETAILS;
  private static final String ALLOWED = "Principal = {} is Allowed" + DETAILS;

  private final AuthorizerSettings settings;
  private volatile Supplier<AclTable> rules = () -> AclTable.EMPTY;

  AclAuthorizer(AuthorizerSettings settings) {
    this.settings = settings;
  }

  /**
   * Sets the source of the ACLs. The table is empty until then, but no request is served before
   * this is called.
   */
  void follow(Supplier<AclTable> table) {
    rules = table;
  }

  @Override
  public boolean isConfigured() {
    return true;
  }

  @Override
  public boolean allows(
      ConnectionIdentity who, ApiKey api, Operation operation, ResourceType type, String name) {
    boolean allowed = grants(who, operation, type, name);
    if (!allowed) {
      log.info(
          DENIED,
          who.principal(),
          operation.text(),
          who.host(),
          type.text(),
          name,
          api.displayName());
    } else if (log.isDebugEnabled()) {
      log.debug(
          ALLOWED,
          who.principal(),
          operation.text(),
          who.host(),
          type.text(),
          name,
          api.displayName());
    }
    return allowed;
  }

  @Override
  public boolean grants(
      ConnectionIdentity who, Operation operation, ResourceType type, String name) {
    String principal = who.principal().toString();
    if (settings.superUsers().contains(principal)) {
      return true;
    }
    return switch (rules.get().decide(principal, who.host(), operation, type, name)) {
      case ALLOWED -> true;
      case DENIED -> false;
      case NO_RULES -> settings.allowsWithoutRules();
    };
  }

  @Override
  public boolean allowsAny(ConnectionIdentity who, Operation operation, ResourceType type) {
    String principal = who.principal().toString();
    AclTable table = rules.get();
    if (settings.superUsers().contains(principal)) {
      return true;
    }
    return settings.allowsWithoutRules()
        ? !table.deniesAll(principal, who.host(), operation, type)
        : table.allowsAny(principal, who.host(), operation, type);
  }
}
