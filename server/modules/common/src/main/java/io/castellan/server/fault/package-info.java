/**
 * The codes of the faults that an operator has to act on.
 *
 * <p>A server reports a code and the facts. The remedy depends on the tools and files that the
 * operator has, which only the program knows: under {@code rabbitmq-server}, nothing configures or
 * reaches the broker and the ZooKeeper server. So the program chooses the wording, as it would a
 * locale.
 *
 * <p>{@code rabbitmq-server} installs {@code RabbitWording}.
 */
@NullMarked
package io.castellan.server.fault;

import org.jspecify.annotations.NullMarked;
