/**
 * A node of a KRaft cluster. {@link io.castellan.server.kafka.kraft.KraftNode} joins the quorum as
 * a voter or an observer, loads the metadata log, and runs the controller if the node has that
 * role. The subpackages hold the image, the controller's decisions and the broker's side.
 */
@NullMarked
package io.castellan.server.kafka.kraft;

import org.jspecify.annotations.NullMarked;
