package io.castellan.server.kafka.security.runtime;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.config.AuthorizerSettings;
import io.castellan.server.kafka.network.Authorizer;
import io.castellan.server.kafka.network.KafkaConnectionIdentity;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.security.ResourceType;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authorizes requests by the cluster's ACLs, as Apache Kafka's AclAuthorizer does. Super users may
 * do everything. Denials are logged at INFO and permitted operations at DEBUG. Thread-safe.
 */
public final class AclAuthorizer implements Authorizer {
  private static final Logger log = LoggerFactory.getLogger("kafka.authorizer.logger");

  // The log format follows Apache Kafka's, which existing log parsers and alerts match.
  private static final String DETAILS =
      " Operation = {} from host = {} on resource = {}:LITERAL:{} for request = {}"
          + " with resourceRefCount = 1";
  private static final String DENIED = "Principal = {} is Denied" + DETAILS;
  private static final String ALLOWED = "Principal = {} is Allowed" + DETAILS;

  private final AuthorizerSettings settings;
  private final BooleanSupplier loaded;
  private volatile Supplier<KafkaAclSnapshot> aclSource = () -> KafkaAclSnapshot.EMPTY;

  public AclAuthorizer(AuthorizerSettings settings) {
    this(settings, () -> true);
  }

  public AclAuthorizer(AuthorizerSettings settings, BooleanSupplier loaded) {
    this.settings = settings;
    this.loaded = loaded;
  }

  /**
   * Sets the source of the ACLs. There are no ACLs until then, but no request is served before this
   * is called.
   */
  public void setAclSource(Supplier<KafkaAclSnapshot> source) {
    aclSource = source;
  }

  /** Returns the ACLs that currently apply. */
  public KafkaAclSnapshot acls() {
    return aclSource.get();
  }

  @Override
  public boolean isConfigured() {
    return true;
  }

  @Override
  public boolean isLoaded() {
    return loaded.getAsBoolean();
  }

  @Override
  public boolean isSuperUser(KafkaConnectionIdentity identity) {
    return settings.superUsers().contains(identity.principal().toString());
  }

  @Override
  public boolean authorize(
      KafkaConnectionIdentity identity,
      ApiKey api,
      KafkaAclOperation operation,
      ResourceType type,
      String name) {
    boolean allowed = authorizeWithoutLogging(identity, operation, type, name);
    if (!allowed) {
      log.info(
          DENIED,
          identity.principal(),
          operation.znodeName(),
          identity.host(),
          type.znodeName(),
          name,
          api.displayName());
    } else if (log.isDebugEnabled()) {
      log.debug(
          ALLOWED,
          identity.principal(),
          operation.znodeName(),
          identity.host(),
          type.znodeName(),
          name,
          api.displayName());
    }
    return allowed;
  }

  @Override
  public boolean authorizeWithoutLogging(
      KafkaConnectionIdentity identity,
      KafkaAclOperation operation,
      ResourceType type,
      String name) {
    String principal = identity.principal().toString();
    if (settings.superUsers().contains(principal)) {
      return true;
    }
    return switch (aclSource.get().decide(principal, identity.host(), operation, type, name)) {
      case ALLOWED -> true;
      case DENIED -> false;
      case NO_ACLS -> settings.allowsWithoutRules();
    };
  }

  @Override
  public boolean authorizeByResourceType(
      KafkaConnectionIdentity identity, KafkaAclOperation operation, ResourceType type) {
    String principal = identity.principal().toString();
    KafkaAclSnapshot acls = aclSource.get();
    if (settings.superUsers().contains(principal)) {
      return true;
    }
    return settings.allowsWithoutRules()
        ? !acls.deniesAll(principal, identity.host(), operation, type)
        : acls.allowsAny(principal, identity.host(), operation, type);
  }
}
