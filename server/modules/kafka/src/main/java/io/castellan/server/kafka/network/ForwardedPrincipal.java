package io.castellan.server.kafka.network;

import static java.util.Objects.requireNonNullElse;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.Versions;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * A client's principal in an Envelope, as Apache Kafka's default principal builder serializes it.
 */
@Versions(last = 0, flexibleSince = 0)
public record ForwardedPrincipal(String type, String name, boolean tokenAuthenticated) {
  private static final Codecs CODECS = Codecs.interpreted();

  public static ForwardedPrincipal of(RequestContext context) {
    return new ForwardedPrincipal(
        context.principal().type(),
        context.principal().name(),
        context.authenticator().isTokenAuthenticated());
  }

  /** Returns the principal, or null if the bytes are not one. */
  static @Nullable ForwardedPrincipal decode(@Nullable Bytes bytes) {
    ByteBuf in = requireNonNullElse(bytes, Bytes.EMPTY).asByteBuf();
    try {
      return in.readableBytes() < Short.BYTES || in.readShort() != 0
          ? null
          : CODECS.of(ForwardedPrincipal.class, 0).read(in);
    } catch (DecodeException e) {
      return null;
    }
  }

  public Bytes encode() {
    ByteBuf out = Unpooled.buffer().writeShort(0);
    CODECS.of(ForwardedPrincipal.class, 0).write(this, out);
    return Bytes.copyOf(out);
  }
}
