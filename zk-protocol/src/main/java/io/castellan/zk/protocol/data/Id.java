package io.castellan.zk.protocol.data;

import io.castellan.zk.protocol.jute.JuteNullStringMarker;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * An identity under one authentication scheme.
 *
 * @param scheme the scheme, such as {@code world}, {@code digest} or {@code ip}
 * @param id the scheme-specific identifier, such as {@code anyone} or {@code user:hash}
 */
public record Id(String scheme, String id) {
  /** The minimum serialized size of an identity. */
  public static final int MIN_BYTES = 8;

  /** The identity that matches every client. */
  public static final Id ANYONE = new Id("world", "anyone");

  /**
   * A placeholder that the server replaces with the requesting connection's authenticated
   * identities.
   */
  public static final Id AUTH = new Id("auth", "");

  /** Reads an identity; a null scheme or id reads as {@link JuteNullStringMarker#MARKER}. */
  public static Id read(JuteReader reader) {
    return new Id(reader.readStringOrMarker("scheme"), reader.readStringOrMarker("id"));
  }

  public void write(JuteWriter writer) {
    writer.writeString(scheme);
    writer.writeString(id);
  }
}
