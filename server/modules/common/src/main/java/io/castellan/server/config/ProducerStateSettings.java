package io.castellan.server.config;

/**
 * Expiration config for the state of idempotent producers.
 *
 * @param expirationMs idle time after which a producer id expires
 * @param expirationCheckMs interval between checks for expired producer ids
 */
public record ProducerStateSettings(long expirationMs, long expirationCheckMs) {
  /**
   * Reads the current producer id expiration config. The expiration time can be updated
   * dynamically.
   */
  public static ProducerStateSettings of(Settings settings) {
    return new ProducerStateSettings(
        settings.getLong("producer.id.expiration.ms"),
        settings.getLong("producer.id.expiration.check.interval.ms"));
  }
}
