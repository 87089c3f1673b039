/**
 * The stored format of backups.
 *
 * <p>A <i>manifest</i> is one backup: each partition's range and generation, and the ids of the
 * indexes that have them. An <i>index</i> lists the extents in about a GiB of data objects. A
 * <i>generation</i> is a partition read from its start, the <i>base</i>, and all that later backups
 * have appended. {@link BackupKeys} has the objects' names.
 *
 * <ol>
 *   <li>No object changes. It is written after all that it refers to. Data is deleted only after
 *       the last manifest that needs it. So any command can be killed at any step.
 *   <li>A backup needs no other manifest. Of older data it needs only what its parent needs, the
 *       newest readable manifest when it began, and what those need that were written while it ran.
 *   <li>A running backup has a marker with its parent's number, and gives its objects a higher one.
 *       The <i>horizon</i> is the lowest of the markers' numbers and the newest manifest's. A prune
 *       keeps the manifests from the horizon on, and the objects above it. A backup whose marker is
 *       gone fails. So there is no lock that could go stale, and no clock decides what is safe.
 *   <li>Each version of an index has data objects of its own, with all extents that any remaining
 *       manifest needs. The highest version counts. So prunes can repack at the same time.
 *   <li>Cut at or after its {@code exactFrom}, or before its first hole, a generation has the last
 *       value that each key had at that offset. {@code PartitionBackup} has the argument.
 *   <li>Every byte is checked as it is read. Manifests and indexes are stored twice. Other damage
 *       costs the extents that it hit, and once it is known, the next backup takes a new base.
 *   <li>Memory holds a few manifests and indexes, the objects' names, and a bit for each extent.
 * </ol>
 *
 * <p>The store must list an object as soon as it is written, as S3 and local file systems do.
 */
@NullMarked
package io.castellan.server.copy.store;

import org.jspecify.annotations.NullMarked;
