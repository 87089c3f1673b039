/**
 * Builds the TLS and SASL setup of the listeners and the ACL authorizer from the broker's config,
 * and keeps them current.
 */
@NullMarked
package io.castellan.server.kafka.security.runtime;

import org.jspecify.annotations.NullMarked;
