package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.data.ClientIdentity;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;

/**
 * The whoAmI operation (opcode 107), which lists the connection's authenticated identities. The
 * request has no body.
 */
public final class WhoAmI {
  private WhoAmI() {}

  /**
   * The whoAmI response.
   *
   * @param identities the identities, in the order in which they were added
   */
  public record Response(List<ClientIdentity> identities) {
    public static Response read(JuteReader reader) {
      return new Response(
          reader.readList("clientInfo", ClientIdentity.MIN_BYTES, ClientIdentity::read));
    }

    public void write(JuteWriter writer) {
      writer.writeList(identities, ClientIdentity::write);
    }
  }
}
