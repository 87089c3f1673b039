package io.castellan.server.schemas.protobuf;

import com.google.protobuf.Descriptors.FileDescriptor;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;

/** A file as it was written, and with its names resolved. Only the first has the custom options. */
record ProtoFile(ProtoFileElement element, FileDescriptor descriptor) {}
