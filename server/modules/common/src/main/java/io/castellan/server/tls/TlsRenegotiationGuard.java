package io.castellan.server.tls;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLHandshakeException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects client-initiated TLS renegotiation, as Apache Kafka and Apache ZooKeeper do.
 * Renegotiation would let a client force costly handshakes that no connection limit restricts. A
 * client could also change its certificate after its principal was derived. Owned by the
 * connection's event loop.
 *
 * <p>After the first handshake, this handler disables all cipher suites of the SSLEngine. The
 * established session keeps working, but any further handshake fails with an alert before the key
 * exchange. Unlike {@code jdk.tls.rejectClientInitiatedRenegotiation}, this does not affect the
 * rest of the JVM. BoringSSL always rejects renegotiation, so there this handler only brings that
 * error, or any other invalid record, to light.
 */
final class TlsRenegotiationGuard extends ChannelInboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(TlsRenegotiationGuard.class);

  private static final String BORINGSSL_REASON = "NO_RENEGOTIATION";

  private final boolean boringSsl;
  private boolean decrypted;

  private TlsRenegotiationGuard(boolean boringSsl) {
    this.boringSsl = boringSsl;
  }

  /**
   * Blocks TLS renegotiation on the server side of a connection whose handshake has just succeeded.
   */
  static void install(ChannelHandlerContext context) {
    SslHandler tls = context.pipeline().get(SslHandler.class);
    if (tls == null) {
      return;
    }
    SSLEngine engine = tls.engine();
    boolean boringSsl = tls instanceof BoringSslServerHandler;
    if (!boringSsl) {
      // TLS 1.3 has no renegotiation, only key updates.
      if (engine.getUseClientMode() || engine.getSession().getProtocol().equals("TLSv1.3")) {
        return;
      }
      engine.setEnabledCipherSuites(new String[0]);
    }
    context.pipeline().addAfter(context.name(), null, new TlsRenegotiationGuard(boringSsl));
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object plaintext) {
    decrypted = true;
    context.fireChannelRead(plaintext);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (boringSsl && !decrypted) {
      // BoringSSL may have rejected a record. Netty's engine reports that only on the next write.
      context.flush();
    }
    decrypted = false;
    context.fireChannelReadComplete();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause.getCause() instanceof SSLHandshakeException
        || String.valueOf(cause.getMessage()).contains(BORINGSSL_REASON)) {
      log.warn(
          "Closed a connection whose client requested TLS renegotiation, which is not supported"
              + " peer={}",
          context.channel().remoteAddress());
      context.close();
    } else {
      context.fireExceptionCaught(cause);
    }
  }
}
