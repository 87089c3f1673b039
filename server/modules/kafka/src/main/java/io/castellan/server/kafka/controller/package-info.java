/**
 * What request handlers can ask of a controller, whichever store it writes. Its decisions are made
 * in {@code kafka.controller.core}, and {@code kafka.zk.controller} does their I/O on ZooKeeper.
 */
@NullMarked
package io.castellan.server.kafka.controller;

import org.jspecify.annotations.NullMarked;
