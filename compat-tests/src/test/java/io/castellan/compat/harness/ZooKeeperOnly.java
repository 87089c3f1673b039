package io.castellan.compat.harness;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.condition.EnabledIf;

/**
 * Marks a Kafka test that is skipped in {@link MetadataMode KRaft mode}, because it is about
 * znodes, ZooKeeper sessions or Apache's ZooKeeper-mode brokers.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@EnabledIf("io.castellan.compat.harness.MetadataMode#isZooKeeper")
public @interface ZooKeeperOnly {}
