/**
 * Chooses the object store by the config keys of Aiven's plug-in. It is a package of its own
 * because it knows every store, and each store knows {@code objectstore}.
 */
@NullMarked
package io.castellan.server.kafka.tier.backend;

import org.jspecify.annotations.NullMarked;
