/**
 * ZooKeeper sessions: their ids, passwords and expiry.
 *
 * <p>This package is pure logic; the current time is passed in as an argument.
 */
@NullMarked
package io.castellan.server.zk.session;

import org.jspecify.annotations.NullMarked;
