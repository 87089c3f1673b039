/**
 * The controller election and the I/O of an elected controller, on the controller lane. Decisions
 * are made in {@code kafka.controller.core}; this package does the reads and writes around them.
 *
 * <p>Controller writes are fenced: each is a multi that starts with a version check of {@code
 * /controller_epoch}. If the check fails, another broker has been elected and this one resigns.
 */
@NullMarked
package io.castellan.server.kafka.zk.controller;

import org.jspecify.annotations.NullMarked;
