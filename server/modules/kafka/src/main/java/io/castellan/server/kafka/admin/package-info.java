/**
 * Validates admin requests: topic names, replica placement, configs, quotas and features.
 * Validation depends only on the request and the cluster image; the request handlers carry out the
 * change.
 *
 * <p>Error messages follow Apache Kafka's wording, because tools print them and scripts match on
 * them.
 */
@NullMarked
package io.castellan.server.kafka.admin;

import org.jspecify.annotations.NullMarked;
