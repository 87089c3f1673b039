/**
 * Netty framing for ZooKeeper's client port: decodes bytes into frames and four-letter words, and
 * encodes frames.
 *
 * <p>Each decoder is owned by one connection's event loop. Frames are retained slices of the
 * received bytes, which the next handler must release.
 */
@NullMarked
package io.castellan.zk.protocol.net;

import org.jspecify.annotations.NullMarked;
