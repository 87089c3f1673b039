/**
 * The parts that a node starts and stops, each a {@link io.castellan.server.service.Service}. The
 * servers' modules do not know each other, so a service connects its server to the others in the
 * process.
 */
@NullMarked
package io.castellan.server.service;

import org.jspecify.annotations.NullMarked;
