/**
 * ZooKeeper's client protocol, with one class per operation that holds its request and response.
 *
 * <p>An empty response has no record, unless one is needed to represent a successful operation in a
 * multi.
 *
 * <p>The records validate only the encoding. Invalid paths and unknown flags are left to the
 * request handlers, which return the protocol's error codes. A null vector is read as an empty
 * list. Where Apache ZooKeeper handles a null string without a decoding error, it is read as {@link
 * io.castellan.zk.protocol.jute.JuteNullStringMarker#MARKER}. As in Apache ZooKeeper, bytes after a
 * complete record are ignored, so that newer peers can append fields.
 *
 * <p>Arrays in the records are shared and not copied, so they must not be modified.
 */
@NullMarked
package io.castellan.zk.protocol.message;

import org.jspecify.annotations.NullMarked;
