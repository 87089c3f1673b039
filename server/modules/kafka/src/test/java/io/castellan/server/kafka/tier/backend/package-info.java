/** Tests of the stores' config keys. */
@NullMarked
package io.castellan.server.kafka.tier.backend;

import org.jspecify.annotations.NullMarked;
