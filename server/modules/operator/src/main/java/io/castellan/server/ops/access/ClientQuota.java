package io.castellan.server.ops.access;

import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.client.ConfigUnits;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.math.BigDecimal;
import java.util.List;

/** One quota of one entity. Each broker enforces it separately. */
public record ClientQuota(ClientQuotaTarget entity, String key, double value) {
  private static final String IP_KEY = "connection_creation_rate";

  /** The quotas that brokers know. */
  public static final List<String> KEYS =
      List.of(
          "producer_byte_rate",
          "consumer_byte_rate",
          "request_percentage",
          "controller_mutation_rate",
          IP_KEY);

  /**
   * Returns a quota that may be set, for a value with or without a unit, such as {@code 10MiB/s}.
   */
  public static ClientQuota parse(ClientQuotaTarget entity, String key, String text) {
    checkKey(entity, key);
    String number =
        text.strip().replaceFirst(key.equals("request_percentage") ? " *%$" : "/s$", "");
    if (isByteRate(key) && number.matches(".*[KMGT]i?b")) {
      throw OperationException.badRequest(
          key + " counts bytes, not bits. Give a value such as 10MB or 10MiB.");
    }
    try {
      return new ClientQuota(
              entity, key, new BigDecimal(ConfigUnits.toPlain(key, number)).doubleValue())
          .checked();
    } catch (NumberFormatException e) {
      throw OperationException.badRequest(key + " must be a number, without separators.");
    }
  }

  /** Returns a key, or throws unless the entity can have such a quota. */
  public static String checkKey(ClientQuotaTarget entity, String key) {
    entity.validate();
    if (!KEYS.contains(NameValidator.checked("key", key))) {
      throw OperationException.badRequest(
          "There is no quota " + key + ". The quotas are " + String.join(", ", KEYS) + ".");
    } else if (entity.isIp() != key.equals(IP_KEY)) {
      throw OperationException.badRequest(
          IP_KEY + " applies only to IP addresses, and is their only quota.");
    }
    return key;
  }

  /** Returns this quota, or throws if it must not be set. */
  ClientQuota checked() {
    checkKey(entity, key);
    entity.requireMatchable();
    if (!Double.isFinite(value) || value <= 0) {
      throw OperationException.badRequest(
          "The value of a quota must be greater than 0. To lift a limit, delete the quota.");
    } else if ((isByteRate(key) || key.equals(IP_KEY)) && value != Math.rint(value)) {
      throw OperationException.badRequest(key + " must be a whole number.");
    }
    return this;
  }

  public boolean seemsToLackUnit() {
    return isByteRate(key) && value < 1_000;
  }

  private static boolean isByteRate(String key) {
    return key.endsWith("_byte_rate");
  }

  /** Formats the value as a decimal number without an exponent or trailing zeros. */
  public String plainValue() {
    return Double.isFinite(value)
        ? BigDecimal.valueOf(value).stripTrailingZeros().toPlainString()
        : Double.toString(value);
  }

  /** Formats the value with its unit for display. */
  public String valueWithUnit() {
    return switch (key) {
      case "producer_byte_rate", "consumer_byte_rate" ->
          NumberAndTimeFormatter.bytes((long) value) + "/s";
      case "request_percentage" -> plainValue() + " % of a thread";
      case "controller_mutation_rate" -> plainValue() + " partitions/s";
      case IP_KEY -> plainValue() + " connections/s";
      default -> plainValue();
    };
  }
}
