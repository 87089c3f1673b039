/**
 * The state that the metadata log describes. {@link
 * io.castellan.server.kafka.kraft.image.MetadataEditor} replays records into an immutable {@link
 * io.castellan.server.kafka.kraft.image.MetadataImage}, and {@link
 * io.castellan.server.kafka.kraft.image.ImageRecords} turns an image back into a snapshot's
 * records.
 *
 * <p>Brokers and controllers use the same image. The active controller keeps a second one that
 * includes its uncommitted records, and drops it when it resigns, so no state is ever rolled back.
 *
 * <p>Quotas and SCRAM users are held as entity configs, as in ZooKeeper mode, so that the code that
 * reads them serves both modes.
 */
@NullMarked
package io.castellan.server.kafka.kraft.image;

import org.jspecify.annotations.NullMarked;
