/**
 * Fault injection and crash simulation for file-based stores. {@link
 * io.castellan.server.simulation.files.FaultyDisk} wraps a real directory. Operations on its paths
 * are counted, can be made to fail, and are recorded in a journal. From that journal, {@link
 * io.castellan.server.simulation.files.PostCrashDiskStateGenerator} reconstructs the directory as a
 * crash at any point would leave it. A process kill preserves everything written. A power loss
 * preserves the fsynced data and a random part of the rest.
 *
 * <p>A test runs its workload once, notes what was acknowledged at each journal position, and then
 * recovers from each crash point. The code under test needs no hooks if it uses {@link
 * java.nio.file.Path}, {@link java.nio.file.Files} and {@link java.nio.channels.FileChannel#open}.
 * {@code Path.toFile} throws, because it would bypass the journal.
 *
 * <p>In the simulated disk, a directory entry is guaranteed to survive a power loss only if its
 * directory was fsynced; an fsync of the file is not enough. Unsynced directory changes reach the
 * disk in order, as they do on ext4, XFS, Btrfs and ZFS. A file's pages reach the disk in any
 * order, before or after its directory entry. A rename is atomic.
 */
@NullMarked
package io.castellan.server.simulation.files;

import org.jspecify.annotations.NullMarked;
