/**
 * ZooKeeper authentication and authorization: ACLs, the ids of a connection, and the authentication
 * schemes that produce them.
 *
 * <p>This package is pure logic, with no clock, I/O or threads.
 */
@NullMarked
package io.castellan.server.zk.auth;

import org.jspecify.annotations.NullMarked;
