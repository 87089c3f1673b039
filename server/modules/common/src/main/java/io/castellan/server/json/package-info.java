/**
 * Builds every Jackson factory and mapper. Each user chooses its own limits.
 *
 * <p>There are two classes because databind is slow to load. ZooKeeper and the broker use only
 * {@code JsonFactories}.
 */
@NullMarked
package io.castellan.server.json;

import org.jspecify.annotations.NullMarked;
