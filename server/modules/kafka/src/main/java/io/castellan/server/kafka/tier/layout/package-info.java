/**
 * One remote segment in the object layout of Aiven's tiered storage plug-in: its upload, its
 * deletion, and reads from it through a disk cache. {@link
 * io.castellan.server.kafka.tier.layout.RemoteStorage} is the entry point.
 *
 * <p>A segment has three objects: the log, its indexes concatenated, and a JSON manifest that
 * describes both. A <em>chunk</em> is the unit in which the log is compressed and encrypted. A
 * <em>block</em> is the unit in which it is downloaded and cached.
 */
@NullMarked
package io.castellan.server.kafka.tier.layout;

import org.jspecify.annotations.NullMarked;
