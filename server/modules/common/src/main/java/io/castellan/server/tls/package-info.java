/**
 * TLS for listeners and outgoing connections: key stores and trust stores in the formats that
 * Apache's servers accept, hostname verification, and the pipeline handlers.
 *
 * <p>A key store problem is reported at startup, in one line that names the config key and the
 * file. Stores that change at runtime are reloaded if the config says so. If a reload fails, the
 * error is logged and the old store stays in use.
 *
 * <p>The JDK's SSLEngine defines the behaviour. BoringSSL, which needs much less CPU time, takes
 * over wherever it does the same. {@code TlsProvider} decides that for a config, {@code
 * ClientHelloHandler} for a client, and {@code JdkTlsPeers} after a failed handshake. The library
 * is linked statically, so it does not depend on the machine's OpenSSL.
 */
@NullMarked
package io.castellan.server.tls;

import org.jspecify.annotations.NullMarked;
