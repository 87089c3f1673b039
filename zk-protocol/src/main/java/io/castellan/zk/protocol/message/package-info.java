/**
 * ZooKeeper's client protocol. Each operation has one class, which contains the Java records for
 * its request and response.
 *
 * <p>A response without fields has a record only if a multi needs it as a result.
 *
 * <p>The records validate only the encoding. The request handlers check paths and flags, and return
 * the protocol's error codes. A null vector is read as an empty list. In fields where Apache
 * ZooKeeper accepts a null string, a null string is read as {@link
 * io.castellan.zk.protocol.jute.JuteNullStringMarker#MARKER}. As in Apache ZooKeeper, bytes after a
 * complete record are ignored, so that newer peers can append fields.
 *
 * <p>Arrays in the records are shared and not copied, so they must not be modified.
 */
@NullMarked
package io.castellan.zk.protocol.message;

import org.jspecify.annotations.NullMarked;
