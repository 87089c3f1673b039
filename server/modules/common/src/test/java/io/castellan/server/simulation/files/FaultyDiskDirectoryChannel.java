package io.castellan.server.simulation.files;

import io.castellan.server.simulation.files.SimulatedFileOperation.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;

/** A channel to a directory of a {@link FaultyDisk}. It supports only fsync and close. */
final class FaultyDiskDirectoryChannel extends FileChannel {
  private final FaultyDisk disk;
  private final Path path;
  private final FileChannel real;

  FaultyDiskDirectoryChannel(FaultyDisk disk, Path path, FileChannel real) {
    this.disk = disk;
    this.path = path;
    this.real = real;
  }

  @Override
  public void force(boolean metaData) throws IOException {
    disk.onOperation(Kind.FSYNC_DIRECTORY, path, 0);
    disk.journal().onFsyncDirectory(path);
  }

  @Override
  protected void implCloseChannel() throws IOException {
    real.close();
  }

  private IOException isDirectoryError() {
    return new IOException("Is a directory");
  }

  @Override
  public int read(ByteBuffer dst) throws IOException {
    throw isDirectoryError();
  }

  @Override
  public long read(ByteBuffer[] dsts, int offset, int length) throws IOException {
    throw isDirectoryError();
  }

  @Override
  public int read(ByteBuffer dst, long position) throws IOException {
    throw isDirectoryError();
  }

  @Override
  public int write(ByteBuffer src) throws IOException {
    throw isDirectoryError();
  }

  @Override
  public long write(ByteBuffer[] srcs, int offset, int length) throws IOException {
    throw isDirectoryError();
  }

  @Override
  public int write(ByteBuffer src, long position) throws IOException {
    throw isDirectoryError();
  }

  @Override
  public long position() throws IOException {
    throw isDirectoryError();
  }

  @Override
  public FileChannel position(long newPosition) throws IOException {
    throw isDirectoryError();
  }

  @Override
  public long size() throws IOException {
    throw isDirectoryError();
  }

  @Override
  public FileChannel truncate(long size) throws IOException {
    throw isDirectoryError();
  }

  @Override
  public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
    throw isDirectoryError();
  }

  @Override
  public long transferFrom(ReadableByteChannel src, long position, long count) throws IOException {
    throw isDirectoryError();
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long position, long size) throws IOException {
    throw isDirectoryError();
  }

  @Override
  public FileLock lock(long position, long size, boolean shared) throws IOException {
    throw isDirectoryError();
  }

  @Override
  public FileLock tryLock(long position, long size, boolean shared) throws IOException {
    throw isDirectoryError();
  }
}
