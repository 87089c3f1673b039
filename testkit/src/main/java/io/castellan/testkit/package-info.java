/**
 * Kafka and ZooKeeper servers for other projects' tests. {@link
 * io.castellan.testkit.EmbeddedCastellan} runs them in the test's JVM, {@link
 * io.castellan.testkit.CastellanTest} and {@link io.castellan.testkit.CastellanExtension} tie them
 * to JUnit Jupiter, and {@link io.castellan.testkit.CastellanContainer} runs the container image.
 * The public types of this package are public API.
 *
 * <p>The server and its libraries are packed inside the test kit's jar and run in their own class
 * loader, so the project's versions of Netty, Jackson, Kotlin and Guava do not matter. Relocating
 * them was rejected: the native compression libraries cannot be relocated, and every new dependency
 * of the server would need another rule.
 */
@NullMarked
package io.castellan.testkit;

import org.jspecify.annotations.NullMarked;
