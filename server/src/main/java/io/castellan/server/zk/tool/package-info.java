/**
 * Command-line tools for inspecting and repairing a stopped server's files. They match the
 * arguments, output and exit codes of Apache ZooKeeper's log and snapshot tools.
 *
 * <p>Each tool is a function of its arguments and three streams that returns an exit code. None
 * builds a data tree or holds more than one entry of a file in memory, so they work on small
 * machines and on huge or corrupt files. Only the snapshot comparer keeps the paths in memory.
 *
 * <p>Surprising decisions: the operations of a multi are printed as raw bytes, because scripts that
 * search Apache ZooKeeper's output expect that. A snapshot is read twice, because the node count is
 * printed first and so that corruption is reported before any output. Differences from Apache
 * ZooKeeper: chopping never overwrites an existing file, and an undecodable entry is reported and
 * skipped instead of ending with a stack trace.
 */
@NullMarked
package io.castellan.server.zk.tool;

import org.jspecify.annotations.NullMarked;
