/**
 * {@code castellan smoke-test}: a message's round trip on each protocol. It is in this module
 * because it needs both the operator's clients and AMQP's.
 */
@NullMarked
package io.castellan.server.tool.smoketest;

import org.jspecify.annotations.NullMarked;
