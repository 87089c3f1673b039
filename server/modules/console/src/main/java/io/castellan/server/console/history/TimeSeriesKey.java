package io.castellan.server.console.history;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/**
 * Identifies one time series.
 *
 * @param subject the topic, broker id or group that is measured; empty for the cluster
 * @param topic the topic of a group's lag or consume rate; otherwise empty
 */
record TimeSeriesKey(Measure measure, String subject, String topic) {

  /** The quantity that a time series measures. See {@link #write} for how it is stored. */
  enum Measure {
    RECORDS_IN,
    BYTES_IN,
    SIZE,
    BROKER_SIZE,
    UNDER_REPLICATED_PARTITIONS,
    OFFLINE_PARTITIONS,
    LIVE_BROKERS,
    LAG,
    RECORDS_OUT,
    BYTES_OUT
  }

  /** No topic name has this character. */
  private static final String OUT_MARK = ">";

  /**
   * Writes the key to a history file. Earlier releases cannot open a file with a measure that they
   * do not know, so outgoing traffic is stored as incoming traffic with a mark before the topic.
   */
  void write(DataOutput out) throws IOException {
    Measure stored =
        switch (measure) {
          case RECORDS_OUT -> Measure.RECORDS_IN;
          case BYTES_OUT -> Measure.BYTES_IN;
          default -> measure;
        };
    out.writeUTF(stored.name());
    out.writeUTF(subject);
    out.writeUTF(stored == measure ? topic : OUT_MARK + topic);
  }

  static TimeSeriesKey read(DataInput in) throws IOException {
    Measure stored = Measure.valueOf(in.readUTF());
    String subject = in.readUTF();
    String topic = in.readUTF();
    return topic.startsWith(OUT_MARK)
        ? new TimeSeriesKey(
            stored == Measure.RECORDS_IN ? Measure.RECORDS_OUT : Measure.BYTES_OUT,
            subject,
            topic.substring(1))
        : new TimeSeriesKey(stored, subject, topic);
  }

  static TimeSeriesKey ofCluster(Measure measure) {
    return of(measure, "");
  }

  static TimeSeriesKey of(Measure measure, String subject) {
    return new TimeSeriesKey(measure, subject, "");
  }

  static TimeSeriesKey ofLag(String group, String topic) {
    return new TimeSeriesKey(Measure.LAG, group, topic);
  }

  /**
   * Reduces the samples of one interval to a single value. Most metrics use the mean. Health
   * metrics, such as offline partitions, use their worst value, so that a short outage stays
   * visible.
   */
  float downsample(float min, float mean, float max) {
    return switch (measure) {
      case UNDER_REPLICATED_PARTITIONS, OFFLINE_PARTITIONS -> max;
      case LIVE_BROKERS -> min;
      default -> mean;
    };
  }
}
