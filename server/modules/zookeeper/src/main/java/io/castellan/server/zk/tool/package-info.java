/**
 * Command-line tools for inspecting and repairing a stopped ZooKeeper server's files. They match
 * the arguments, output and exit codes of Apache ZooKeeper's log and snapshot tools.
 *
 * <p>Each tool takes its arguments and the three standard streams, and returns an exit code. The
 * tools read one file entry at a time and build no data tree, so they work on small machines and on
 * huge or corrupt files. Only the snapshot comparer keeps all znode paths in memory.
 *
 * <p>The operations of a multi are printed as raw bytes, because scripts written for Apache
 * ZooKeeper's output expect that. A snapshot is read twice: the first pass counts the nodes and
 * detects corruption before anything is printed.
 *
 * <p>There are two differences from Apache ZooKeeper. The {@code --chop} option never overwrites an
 * existing file. An entry that cannot be decoded is reported and skipped, instead of aborting the
 * tool.
 */
@NullMarked
package io.castellan.server.zk.tool;

import org.jspecify.annotations.NullMarked;
