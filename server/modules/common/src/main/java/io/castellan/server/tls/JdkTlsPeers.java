package io.castellan.server.tls;

import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.Certificate;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the peers whose connections need the JDK's TLS. Thread-safe.
 *
 * <p>Some incompatibilities with BoringSSL show only during the handshake, such as a peer's Ed25519
 * certificate. After a failed BoringSSL handshake, the peer's next connection therefore uses the
 * JDK. If that succeeds and uses a key type or cipher suite that BoringSSL lacks, the peer stays
 * with the JDK. Otherwise the failure may have been transient, or that of another client on the
 * same host, so the peer stays with the JDK only if the same sequence repeats.
 */
final class JdkTlsPeers {
  private static final Logger log = LoggerFactory.getLogger(JdkTlsPeers.class);

  static final int MAX_PEERS = 10_000;

  private enum State {
    /** BoringSSL has failed, so the next handshake uses the JDK. */
    FAILED_ONCE,
    /**
     * A JDK handshake succeeded, but used nothing that BoringSSL is known to lack. The next
     * handshake therefore tries BoringSSL again.
     */
    RETRYING_BORINGSSL,
    /** BoringSSL has failed again, so the next handshake uses the JDK. */
    FAILED_TWICE,
    /** All further handshakes with this peer use the JDK's TLS instead of BoringSSL. */
    JDK_ONLY
  }

  /** The TLS provider fallback state of each peer, ordered from least to most recently used. */
  private final Map<String, State> peers = new LinkedHashMap<>(16, 0.75f, true);

  /** Returns whether the peer's next connection should use the JDK. */
  synchronized boolean shouldUseJdk(String peer) {
    State state = peers.get(peer);
    return state != null && state != State.RETRYING_BORINGSSL;
  }

  /** Records the outcome of this BoringSSL handshake when it completes. */
  SslHandler trackBoringSslHandshake(String peer, SslHandler handler) {
    handler
        .handshakeFuture()
        .addListener(
            handshake -> {
              if (handshake.isSuccess()) {
                onBoringSslSuccess(peer);
              } else if (mayBeIncompatible(handler, handshake.cause())) {
                onBoringSslFailure(peer);
              }
            });
    return handler;
  }

  /** A client that cannot sign with any scheme that BoringSSL offers may simply disconnect. */
  private static boolean mayBeIncompatible(SslHandler handler, Throwable cause) {
    return cause instanceof ClosedChannelException
        ? handler.engine().getNeedClientAuth()
        : cause instanceof SSLException && !(cause instanceof SslHandshakeTimeoutException);
  }

  /** Records the outcome of this JDK handshake when it completes. */
  SslHandler trackJdkHandshake(String peer, SslHandler handler) {
    handler
        .handshakeFuture()
        .addListener(
            handshake -> {
              if (handshake.isSuccess()) {
                onJdkSuccess(peer, needsJdk(handler.engine().getSession()));
              } else {
                onJdkFailure(peer);
              }
            });
    return handler;
  }

  private synchronized void onBoringSslSuccess(String peer) {
    peers.remove(peer, State.RETRYING_BORINGSSL);
  }

  private synchronized void onBoringSslFailure(String peer) {
    peers.replace(peer, State.RETRYING_BORINGSSL, State.FAILED_TWICE);
    peers.putIfAbsent(peer, State.FAILED_ONCE);
    if (peers.size() > MAX_PEERS) {
      peers.remove(peers.keySet().iterator().next());
    }
  }

  private synchronized void onJdkFailure(String peer) {
    peers.remove(peer, State.FAILED_ONCE);
    peers.remove(peer, State.FAILED_TWICE);
  }

  private synchronized void onJdkSuccess(String peer, boolean needsJdk) {
    State state = peers.get(peer);
    if (state == null || state == State.JDK_ONLY) {
      return;
    }
    if (!needsJdk && state != State.FAILED_TWICE) {
      peers.put(peer, State.RETRYING_BORINGSSL);
      return;
    }
    peers.put(peer, State.JDK_ONLY);
    log.warn(
        "TLS handshakes with a peer fail with BoringSSL but succeed with the JDK, so its"
            + " connections now use the JDK. The usual cause is its certificate or cipher suites."
            + " To avoid the failed handshakes, set -D{}=jdk peer={}",
        TlsProvider.PROPERTY,
        peer);
  }

  private static boolean needsJdk(SSLSession session) {
    return !BoringSslParameters.supports(session.getCipherSuite())
        || Arrays.stream(peerCertificates(session))
            .anyMatch(certificate -> BoringSslKeyType.of(certificate) == null);
  }

  private static Certificate[] peerCertificates(SSLSession session) {
    try {
      return session.getPeerCertificates();
    } catch (SSLPeerUnverifiedException noCertificate) {
      return new Certificate[0];
    }
  }
}
