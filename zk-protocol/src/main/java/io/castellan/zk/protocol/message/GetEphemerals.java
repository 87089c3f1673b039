package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The getEphemerals operation (opcode 103), which lists the ephemeral znodes of the caller's
 * session.
 */
public final class GetEphemerals {
  private GetEphemerals() {}

  /**
   * The getEphemerals request.
   *
   * @param prefixPath the path prefix to match, or null for all
   */
  public record Request(@Nullable String prefixPath) {
    public static Request read(JuteReader reader) {
      return new Request(reader.readNullableString("prefixPath"));
    }

    public void write(JuteWriter writer) {
      writer.writeString(prefixPath);
    }
  }

  /**
   * The getEphemerals response.
   *
   * @param ephemerals the full paths of the matching znodes
   */
  public record Response(List<String> ephemerals) {
    public static Response read(JuteReader reader) {
      return new Response(reader.readStrings("ephemerals"));
    }

    public void write(JuteWriter writer) {
      writer.writeStrings(ephemerals);
    }
  }
}
