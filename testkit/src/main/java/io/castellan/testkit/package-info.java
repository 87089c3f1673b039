/**
 * Kafka and ZooKeeper servers for other projects' tests. The public types of this package are
 * public API.
 *
 * <p>{@link io.castellan.testkit.EmbeddedCastellan} runs the servers in the test's JVM. {@link
 * io.castellan.testkit.CastellanTest} and {@link io.castellan.testkit.CastellanExtension} integrate
 * them with JUnit Jupiter. {@link io.castellan.testkit.CastellanContainer} runs the container
 * image.
 *
 * <p>The server and its libraries are packed inside this module's jar and run in their own class
 * loader. They therefore cannot conflict with a project's own Netty, Jackson, Kotlin or Guava.
 * Shading is not used, because the native compression libraries cannot be relocated and every new
 * dependency would need a relocation rule.
 */
@NullMarked
package io.castellan.testkit;

import org.jspecify.annotations.NullMarked;
