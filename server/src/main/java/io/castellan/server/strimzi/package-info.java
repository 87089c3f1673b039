/**
 * What the Strimzi operator expects of a Kafka pod, in its releases 1.0 to 1.4. The contract is not
 * published and changes between releases, so all of it is here, and {@link
 * io.castellan.server.strimzi.StrimziPod} refuses a pod that looks different. No class of this
 * package loads on any other node, unless its config names the provider for Secrets.
 *
 * <p>The image's script {@code castellan-strimzi} has the operator's three script names. It asks
 * {@link io.castellan.server.strimzi.StrimziJvmOptions} for the JVM's options, and starts the
 * server. Strimzi's plug-ins for OAuth and metrics also serve brokers without the operator, and are
 * therefore with their subjects.
 *
 * <p>Two steps of Strimzi's own image are left out on purpose. It deletes {@code quorum-state} at
 * each start, after which a voter must assume that it has lost its disk and its votes. And when the
 * metadata volume changes, it deletes the old log instead of moving it.
 */
@NullMarked
package io.castellan.server.strimzi;

import org.jspecify.annotations.NullMarked;
