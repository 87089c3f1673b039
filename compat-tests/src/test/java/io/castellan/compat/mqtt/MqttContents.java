package io.castellan.compat.mqtt;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Fills an MQTT server with what must survive an upgrade, and checks it. Nothing expires, if the
 * server allows {@link #ENDLESS_SESSIONS}.
 */
public final class MqttContents implements AutoCloseable {
  public static final String ENDLESS_SESSIONS =
      "mqtt.max_session_expiry_interval_seconds = infinity";

  private static final String WRITE =
      """
      away connect RESUME
      away subscribe v1.0/+,qos=1 subscription-id=7
      away disconnect
      old connect level=4 resume
      old subscribe v1.0/#,qos=1
      old disconnect
      p publish v1.0/a queued qos=1 content-type=c property=k:v
      p publish kept/a replaced qos=1 retain
      p publish kept/a last qos=1 retain content-type=c correlation=%00 property=k:v
      p publish kept/b deleted qos=1 retain
      p publish kept/b '' qos=1 retain
      receiver connect RESUME
      receiver subscribe once,qos=2
      sender connect RESUME
      sender publish once released qos=2
      sender publish once sent qos=2
      sender publish once received qos=2 id=7 -> pubrec id=7 0
      receiver holds once released qos=2; once sent qos=2; once received qos=2
      receiver pubrec id=@released -> pubrel id=@released 0
      mourner connect RESUME
      mourner subscribe wills,qos=1
      mourner disconnect
      device connect will wills gone qos=1
      """;

  private static final String READ =
      """
      away connect RESUME -> connack 0 present
      old connect level=4 resume -> connack 0 present
      p publish v1.0/b later qos=1
      away gets v1.0/a queued qos=1 content-type=c subscription-id=7 property=k:v
      away gets v1.0/b later qos=1 subscription-id=7
      away idle
      old gets v1.0/a queued qos=1; v1.0/b later qos=1
      old idle
      p subscribe kept/#,qos=1
      p gets kept/a last qos=1 retain content-type=c correlation=%00 property=k:v
      p idle
      sender connect RESUME -> connack 0 present
      sender publish once received qos=2 id=7 dup -> pubrec id=7 0
      sender pubrel id=7 -> pubcomp id=7 0
      receiver connect RESUME -> connack 0 present; pubrel id=@released 0
      receiver pubcomp id=@released
      receiver gets once sent qos=2 id=@sent dup; once received qos=2 id=@received dup
      receiver idle
      mourner connect RESUME -> connack 0 present
      mourner gets wills gone qos=1
      mourner idle
      """;

  private final MqttTarget target;
  private final MqttScript script;

  public MqttContents(int port) {
    target = MqttTarget.onPort(port);
    script = new MqttScript(target, 5);
  }

  /**
   * Leaves sessions, retained messages, a will, and a QoS 2 exchange at each step. Kill the server
   * before you close this. Returns the packet ids in flight.
   */
  public List<String> write() {
    play(WRITE);
    return script.heldIds().entrySet().stream().map(Map.Entry::toString).sorted().toList();
  }

  /** Takes what {@link #write} has left, given its result. */
  public void read(List<String> packetIds) {
    for (String line : packetIds) {
      String[] pair = line.split("=", 2);
      script.heldIds().put(pair[0], Integer.valueOf(pair[1]));
    }
    play(READ);
  }

  private void play(String lines) {
    script.play(lines.replace("RESUME", "resume session-expiry=4294967295").lines().toList());
  }

  @Override
  public void close() throws IOException {
    target.close();
  }
}
