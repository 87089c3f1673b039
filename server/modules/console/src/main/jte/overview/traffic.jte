@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.history.ClusterMetricHistory.Throughput
@param String label
@param Throughput traffic
@template.components.stat(label = label, value = traffic == null ? "–" : number(Math.round(traffic.recordsPerSecond())) + "/s", detail = traffic == null || traffic.bytesPerSecond() == null ? null : "≈ " + bytes(Math.round(traffic.bytesPerSecond())) + "/s")
