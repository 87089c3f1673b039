/**
 * Tests real ZooKeeper and Kafka client libraries against Castellan. Curator comes from the Maven
 * repository. Libraries in other languages, such as kazoo, the C client and librdkafka, are tested
 * if installed; otherwise the test is skipped and names the package to install.
 */
@NullMarked
package io.castellan.compat.libraries;

import org.jspecify.annotations.NullMarked;
