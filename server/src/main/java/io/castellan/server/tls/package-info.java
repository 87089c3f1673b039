/**
 * TLS for listeners and outgoing connections: key stores and trust stores in the formats that
 * Apache's servers accept, hostname verification, and the pipeline handlers.
 *
 * <p>A key store problem is reported at startup, in one line that names the config key and the
 * file. Stores that change at runtime are reloaded if the config says so. If a reload fails, the
 * error is logged and the old store stays in use.
 *
 * <p>TLS is implemented with the JDK's SSLEngine. OpenSSL through netty-tcnative would be faster
 * for bulk data, but would add a dependency whose version varies from machine to machine.
 */
@NullMarked
package io.castellan.server.tls;

import org.jspecify.annotations.NullMarked;
