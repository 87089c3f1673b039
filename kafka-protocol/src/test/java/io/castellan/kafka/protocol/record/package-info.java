/** Tests of the record formats, checked against Apache Kafka's record classes. */
@NullMarked
package io.castellan.kafka.protocol.record;

import org.jspecify.annotations.NullMarked;
