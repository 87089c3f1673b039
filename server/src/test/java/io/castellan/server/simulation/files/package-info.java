/**
 * Fault injection and crash simulation for file-based stores. {@link
 * io.castellan.server.simulation.files.FaultyDisk} wraps a real directory and provides paths whose
 * operations are counted, can be made to fail, and are recorded in a journal. From that journal,
 * {@link io.castellan.server.simulation.files.PostCrashDiskStateGenerator} reconstructs the
 * directory after a crash at any point: everything written after a process kill, or the fsynced
 * data and a random part of the rest after a power loss.
 *
 * <p>A test runs its workload once, notes what was acknowledged at each journal position, and then
 * recovers from each crash point. The code under test needs no hooks if it uses {@link
 * java.nio.file.Path}, {@link java.nio.file.Files} and {@link java.nio.channels.FileChannel#open}.
 * {@code Path.toFile} throws, because it would bypass the journal.
 *
 * <p>The disk model: a directory entry is guaranteed to survive a power loss only if its directory
 * was fsynced, even if the file was. Unsynced directory changes survive as a prefix, because ext4,
 * XFS, Btrfs and ZFS write them through one journal. A file's pages reach the disk in any order,
 * before or after its directory entry. A rename is atomic.
 */
@NullMarked
package io.castellan.server.simulation.files;

import org.jspecify.annotations.NullMarked;
