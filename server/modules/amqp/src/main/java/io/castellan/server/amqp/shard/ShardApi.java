package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.amqp.queue.Event;
import io.castellan.server.amqp.queue.Op;
import io.castellan.server.amqp.wire.Tagged;
import java.util.List;

/**
 * The messages between a session and a shard's leader. A session is one event loop's use of one
 * shard. It numbers its operations, keeps each until it is confirmed, and repeats the others to the
 * next leader, so that a failover is not visible to clients.
 *
 * <p>A session starts each attempt with a request that attaches it. That request recreates its
 * consumers and claims their unacknowledged messages. Both sides ignore the contents of messages
 * from any other attempt.
 *
 * <p>An operation keeps its number through all attempts. The log stores how far each session's
 * publishes have come, and the leader skips repeats up to there, much as Kafka does for an
 * idempotent producer. Only publishes are skipped: any other repeated operation is applied again.
 */
public final class ShardApi {
  public static final PeerService<Request, Boolean> REQUEST =
      PeerService.oneWay("shard-request", Request.class);
  public static final PeerService<Response, Boolean> RESPONSE =
      PeerService.oneWay("shard-response", Response.class);
  public static final PeerService<BodyRequest, BodyResponse> BODY =
      PeerService.of("shard-body", BodyRequest.class, BodyResponse.class);

  /** The bytes of deliveries that may be on their way to a session, besides one message. */
  public static final int WINDOW_BYTES = 1 << 20;

  /**
   * Operations of a session.
   *
   * @param attempt counts the session's attachments
   * @param attaches whether this is the first request of the attempt
   * @param version the definitions that the leader must have before it looks at the operations
   * @param unnumbered what only concerns the present leader. These come first
   * @param sequence the unlogged changes after that version, which the leader must have too
   */
  public record Request(
      ShardId shard,
      long session,
      int attempt,
      boolean attaches,
      long version,
      List<Op> unnumbered,
      long firstNumber,
      List<Op> ops,
      @Tagged(1) int sequence) {
    long revision() {
      return Definitions.revision(version, sequence);
    }
  }

  /**
   * Events for a session.
   *
   * @param confirmed the number up to which the operations are committed, or {@link #DETACHED}
   */
  public record Response(long session, int attempt, long confirmed, List<Event> events) {
    public static final long DETACHED = -1;
  }

  /** Asks for the message of a {@linkplain Event.Deliver#isDeferred deferred} delivery. */
  public record BodyRequest(ShardId shard, long queue, long id, int size) {}

  /** The message, or none if it has left its queue or is too large for the leader's memory. */
  public record BodyResponse(List<Message> message, boolean tooLarge) {}

  private ShardApi() {}

  static void detach(Link link, long session, int attempt) {
    link.send(RESPONSE, new Response(session, attempt, Response.DETACHED, List.of()));
  }
}
