package io.castellan.server.amqp.broker;

import io.castellan.server.amqp.definition.Definition.Member;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * The largest body that may be published. Any member may have to replicate or deliver it.
 *
 * @param note what a refusal says besides the size
 */
public record SizeLimit(long bytes, String note) {
  static SizeLimit of(long configured, Stream<Member> members) {
    return members
        .filter(member -> member.maxMessageBytes() > 0 && member.maxMessageBytes() < configured)
        .min(Comparator.comparingLong(Member::maxMessageBytes))
        .map(member ->
            new SizeLimit(
                member.maxMessageBytes(),
                ", which is what the memory of node " + member.name() + " can carry"))
        .orElse(new SizeLimit(configured, ""));
  }
}
