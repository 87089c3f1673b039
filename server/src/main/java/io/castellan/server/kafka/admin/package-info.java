/**
 * Validation for admin requests: topic names, replica placement, configs, quotas and features. The
 * checks are functions of the request and the cluster image, and the handlers do the rest.
 *
 * <p>Error messages follow Apache Kafka's wording, because tools print them and scripts match on
 * them.
 */
@NullMarked
package io.castellan.server.kafka.admin;

import org.jspecify.annotations.NullMarked;
