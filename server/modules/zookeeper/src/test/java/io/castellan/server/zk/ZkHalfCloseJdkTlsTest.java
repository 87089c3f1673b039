package io.castellan.server.zk;

import io.castellan.server.tls.ForceJdkTls;
import org.junit.jupiter.api.extension.ExtendWith;

/** Repeats {@link ZkHalfCloseTest} with the JDK as the TLS provider. */
@ExtendWith(ForceJdkTls.class)
class ZkHalfCloseJdkTlsTest extends ZkHalfCloseTest {}
