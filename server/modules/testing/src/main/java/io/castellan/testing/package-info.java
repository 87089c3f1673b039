/**
 * What the tests of every module share: polling, ports, the selection of tests, and their cost.
 * Nothing here is shipped, and it depends on no other module.
 */
@NullMarked
package io.castellan.testing;

import org.jspecify.annotations.NullMarked;
