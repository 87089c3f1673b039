package io.castellan.server.http;

import io.castellan.server.net.Listener;
import io.castellan.server.net.NetworkTransport;
import io.castellan.server.tls.TlsHandshakeListener;
import io.castellan.server.tls.TlsPort;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.stream.ChunkedWriteHandler;
import io.netty.handler.timeout.IdleStateHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A listening port that serves HTTP or HTTPS. */
public final class HttpListener implements AutoCloseable {
  private final Listener listener;

  private HttpListener(Listener listener) {
    this.listener = listener;
  }

  /**
   * Listens for plain HTTP.
   *
   * @param transport supplies the event loops
   * @param idleMs the idle timeout of a connection; 0 for none
   * @throws IOException naming the address, if the port cannot be bound
   */
  public static HttpListener bind(
      NetworkTransport transport, InetSocketAddress address, long idleMs, HttpService service)
      throws IOException {
    return bind(transport, address, idleMs, null, service);
  }

  /**
   * Listens for HTTP, optionally over TLS.
   *
   * @param transport supplies the event loops
   * @param idleMs the idle timeout of a connection; 0 for none
   * @param tls the port's TLS setup, or null for plain HTTP
   * @throws IOException naming the address, if the port cannot be bound
   */
  public static HttpListener bind(
      NetworkTransport transport,
      InetSocketAddress address,
      long idleMs,
      @Nullable TlsPort tls,
      HttpService service)
      throws IOException {
    return new HttpListener(
        Listener.bind(
            transport,
            address,
            Listener.SocketOptions.DEFAULT,
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                if (tls != null) {
                  tls.prepare(channel, TlsHandshakeListener.NO_OP);
                }
                HttpConnection connection = new HttpConnection(channel, service);
                channel
                    .pipeline()
                    // Progress in writing a long response also counts as activity.
                    .addLast(new IdleStateHandler(true, 0, 0, idleMs, TimeUnit.MILLISECONDS));
                connection.gate().install(tls != null);
                channel
                    .pipeline()
                    .addLast(new HttpServerCodec())
                    .addLast(new ChunkedWriteHandler())
                    .addLast(connection);
              }
            }));
  }

  /** Returns the bound address, including the actual port. */
  public InetSocketAddress address() {
    return listener.address();
  }

  @Override
  public void close() {
    listener.close();
  }
}
