/**
 * Authentication: principals, SASL mechanisms and JAAS configuration.
 *
 * <p>A principal is a value that a connection carries and that handlers and the authorizer compare.
 * Each mechanism that establishes a principal has its own class.
 */
@NullMarked
package io.castellan.server.auth;

import org.jspecify.annotations.NullMarked;
