package io.castellan.server.tls;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.nio.channels.ClosedChannelException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Netty handler, placed after the SslHandler, that observes the TLS handshake and logs a failure
 * in one line. Owned by the connection's event loop.
 */
final class TlsHandshakeMonitor extends ChannelInboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(TlsHandshakeMonitor.class);

  private final TlsHandshakeListener listener;
  private boolean failed;

  TlsHandshakeMonitor(TlsHandshakeListener listener) {
    this.listener = listener;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (!(event instanceof SslHandshakeCompletionEvent completion)) {
      context.fireUserEventTriggered(event);
    } else if (completion.isSuccess()) {
      TlsRenegotiationGuard.install(context);
      listener.onSuccess(certificate(context));
      context.pipeline().remove(this);
    } else {
      failed = true;
      onFailure(context, completion.cause()); // The SslHandler closes the connection itself.
    }
  }

  private static @Nullable X509Certificate certificate(ChannelHandlerContext context) {
    SslHandler tls = context.pipeline().get(SslHandler.class);
    try {
      Certificate[] chain = tls == null ? null : tls.engine().getSession().getPeerCertificates();
      return chain == null || chain.length == 0 ? null : (X509Certificate) chain[0];
    } catch (SSLPeerUnverifiedException noCertificate) {
      return null;
    }
  }

  /**
   * Reports a failed handshake. A peer that only probes the port, as monitors do, is logged at
   * DEBUG.
   */
  private void onFailure(ChannelHandlerContext context, Throwable cause) {
    Throwable root = cause;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    if (root instanceof ClosedChannelException) {
      log.debug("Connection closed during the TLS handshake peer={}", peer(context));
      listener.onAbandoned();
    } else {
      // The message of NotSslRecordException contains a hex dump of the input, including any
      // passwords.
      log.warn(
          "TLS handshake failed, closing the connection: {} peer={}",
          root instanceof NotSslRecordException ? "the peer is not using TLS" : root.getMessage(),
          peer(context));
      listener.onFailure();
    }
  }

  private static String peer(ChannelHandlerContext context) {
    return String.valueOf(context.channel().remoteAddress());
  }

  /**
   * Swallows exceptions after a failed handshake, because Netty reports that failure both as an
   * event and as an exception.
   */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (!failed) {
      context.fireExceptionCaught(cause);
    }
  }
}
