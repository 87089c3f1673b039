/**
 * Tests the container image, the Docker Compose files and the Helm chart. The tests marked {@code
 * OnKubernetes} need a cluster, and the others no container engine. With {@code mvn -Pfull-matrix},
 * the image is built with buildah and run in Linux namespaces.
 */
@NullMarked
package io.castellan.compat.deployment;

import org.jspecify.annotations.NullMarked;
