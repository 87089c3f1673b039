/**
 * TLS for listeners and outgoing connections: key stores and trust stores in the formats that
 * Apache's servers accept, hostname verification, and the pipeline handlers.
 *
 * <p>A key store problem is reported at startup, in one line that names the config key and the
 * file. Stores that change at runtime are reloaded if the config says so. If a reload fails, the
 * error is logged and the old store stays in use.
 *
 * <p>The JDK's SSLEngine defines the behaviour. BoringSSL, which needs much less CPU time, takes
 * over the incoming connections of a listener if it does the same. {@code TlsProvider} decides that
 * for the listener. {@code ClientHelloHandler} leaves a client to the JDK if it offers nothing that
 * BoringSSL has, which is known before the handshake starts. The library is linked statically, so
 * it does not depend on the machine's OpenSSL.
 */
@NullMarked
package io.castellan.server.tls;

import org.jspecify.annotations.NullMarked;
