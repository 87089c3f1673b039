package io.castellan.server.console.amqp;

import io.castellan.server.ops.client.ManagementClient;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The vhosts that a form offers, and the one that it starts with. */
public record VhostChoice(List<String> vhosts, @Nullable String selected) {
  /** The vhost that the previous page was filtered by. */
  public record Query(@Nullable String vhost) {}

  static VhostChoice fetch(ManagementClient api, Query input) {
    return new VhostChoice(ListQuery.vhosts(api), input.vhost());
  }
}
