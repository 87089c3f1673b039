/**
 * {@code kafka-storage.sh}: its commands, options and messages, which follow Apache Kafka's.
 *
 * <p>{@code format} validates everything before it writes. The files are written by {@code
 * kafka.format}, as they are for a node that formats itself.
 */
@NullMarked
package io.castellan.server.tool.storagetool;

import org.jspecify.annotations.NullMarked;
