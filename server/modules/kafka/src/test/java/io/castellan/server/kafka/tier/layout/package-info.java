/** Tests of remote segments on the directory store: their format, their damage and the caches. */
@NullMarked
package io.castellan.server.kafka.tier.layout;

import org.jspecify.annotations.NullMarked;
