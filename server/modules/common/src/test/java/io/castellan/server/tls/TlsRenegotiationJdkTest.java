package io.castellan.server.tls;

import org.junit.jupiter.api.extension.ExtendWith;

/** Repeats {@link TlsRenegotiationTest} with the JDK as the TLS provider. */
@ExtendWith(ForceJdkTls.class)
class TlsRenegotiationJdkTest extends TlsRenegotiationTest {}
