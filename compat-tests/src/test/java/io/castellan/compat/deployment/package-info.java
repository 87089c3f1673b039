/**
 * Tests the container image, the Docker Compose files and the Helm chart, without a container
 * engine or Kubernetes. With {@code mvn -Pfull-matrix}, the image is built with buildah and run in
 * Linux namespaces.
 */
@NullMarked
package io.castellan.compat.deployment;

import org.jspecify.annotations.NullMarked;
