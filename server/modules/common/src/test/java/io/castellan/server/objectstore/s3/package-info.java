/** Tests of the S3 client against scripted servers on loopback. */
@NullMarked
package io.castellan.server.objectstore.s3;

import org.jspecify.annotations.NullMarked;
