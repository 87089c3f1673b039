/** Handlers of the requests for SASL, ACLs, SCRAM credentials and delegation tokens. */
@NullMarked
package io.castellan.server.kafka.handler.security;

import org.jspecify.annotations.NullMarked;
