/**
 * What the users of AWS's SDK share, and the IAM login to Amazon MSK. Any use of this package loads
 * the SDK.
 */
@NullMarked
package io.castellan.server.aws;

import org.jspecify.annotations.NullMarked;
