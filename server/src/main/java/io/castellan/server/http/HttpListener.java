package io.castellan.server.http;

import io.castellan.server.net.Listener;
import io.castellan.server.net.Transport;
import io.castellan.server.tls.Handshake;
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

/** A port that speaks HTTP. */
public final class HttpListener implements AutoCloseable {
  private final Listener listener;

  private HttpListener(Listener listener) {
    this.listener = listener;
  }

  /**
   * Listen for plain HTTP.
   *
   * @param transport whose loops serve the port
   * @param idleMs how long a connection may stay silent; 0 for ever
   * @throws IOException when the port cannot be had; its message names the address
   */
  public static HttpListener bind(
      Transport transport, InetSocketAddress address, long idleMs, HttpService service)
      throws IOException {
    return bind(transport, address, idleMs, null, service);
  }

  /**
   * Listen.
   *
   * @param transport whose loops serve the port
   * @param idleMs how long a connection may stay silent; 0 for ever
   * @param tls how the port speaks it; null for plain HTTP
   * @throws IOException when the port cannot be had; its message names the address
   */
  public static HttpListener bind(
      Transport transport,
      InetSocketAddress address,
      long idleMs,
      @Nullable TlsPort tls,
      HttpService service)
      throws IOException {
    return new HttpListener(
        Listener.bind(
            transport,
            address,
            Listener.Settings.DEFAULT,
            new ChannelInitializer<Channel>() {
              @Override
              protected void initChannel(Channel channel) {
                if (tls != null) {
                  tls.prepare(channel, Handshake.IGNORED);
                }
                HttpConnection connection = new HttpConnection(channel, service);
                channel
                    .pipeline()
                    // Bytes that the client takes of a long answer are signs of life too.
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

  /** The address that was bound, with the port that was chosen. */
  public InetSocketAddress address() {
    return listener.address();
  }

  @Override
  public void close() {
    listener.close();
  }
}
