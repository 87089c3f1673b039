/**
 * Jute, the encoding of all ZooKeeper messages and files: big-endian numbers, and length-prefixed
 * strings, byte arrays and vectors.
 *
 * <p>Lengths are untrusted. Each is checked against a limit and against the remaining bytes before
 * anything is allocated. A violation throws a {@link io.castellan.zk.protocol.jute.JuteException}
 * that names the field.
 *
 * <p>Like Apache ZooKeeper, the writer encodes each half of a surrogate pair separately in three
 * bytes, although that is not valid UTF-8. The same transaction must have the same checksum in
 * Castellan's files and in Apache ZooKeeper's.
 */
@NullMarked
package io.castellan.zk.protocol.jute;

import org.jspecify.annotations.NullMarked;
