/**
 * Decides whether a broker may start on its log directories, in ZooKeeper and KRaft mode alike. It
 * does no I/O; {@code StartGuard} collects the facts and acts on the verdict, and {@code
 * RunRecorder} leaves the evidence for the next start.
 */
@NullMarked
package io.castellan.server.kafka.membership.core;

import org.jspecify.annotations.NullMarked;
