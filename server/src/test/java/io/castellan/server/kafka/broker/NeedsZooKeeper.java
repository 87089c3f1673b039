package io.castellan.server.kafka.broker;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.EnabledIf;

/** Marks a test that is skipped when {@link SingleBrokerTestCluster} runs in KRaft mode. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@EnabledIf("io.castellan.server.kafka.broker.SingleBrokerTestCluster#usesZooKeeper")
@interface NeedsZooKeeper {}
