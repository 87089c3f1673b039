/** Tests of the directory store. */
@NullMarked
package io.castellan.server.kafka.tier.store;

import org.jspecify.annotations.NullMarked;
