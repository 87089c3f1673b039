/**
 * The operator interfaces of the ZooKeeper server: four-letter words, the AdminServer and the
 * Prometheus endpoint, in the formats that existing tools parse.
 *
 * <p>Server state is read on the ensemble lane, which owns it. Directory sizes are computed on the
 * admin lane, because the ensemble lane must not block on disk I/O. A metric that Castellan does
 * not measure is omitted, because a constant zero would be misleading.
 */
@NullMarked
package io.castellan.server.zk.admin;

import org.jspecify.annotations.NullMarked;
