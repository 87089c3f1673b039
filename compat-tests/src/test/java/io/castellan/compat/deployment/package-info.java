/**
 * Tests the container image, the compose files and the Helm chart. None of these tests needs a
 * container engine or Kubernetes: the full matrix builds the image with buildah and runs it in
 * Linux namespaces.
 */
@NullMarked
package io.castellan.compat.deployment;

import org.jspecify.annotations.NullMarked;
