@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.health.ClusterProblemKind
@import io.castellan.server.console.overview.AlertSummary
@param AlertSummary alerts
!{var rules = alerts.rules();}
<section class="card alerts" aria-labelledby="alerts-title">
  <div class="toolbar">
    <h2 id="alerts-title">Alerts</h2>
    @if(alerts.current().isEmpty())<span class="muted">${rules == null ? "None that you may see" : "None is firing"}</span>@endif
  </div>
  @if(!alerts.current().isEmpty())
    <div class="table-scroll" tabindex="0">
      <table>
        <thead><tr><th scope="col">Alert</th><th scope="col">Subject</th><th scope="col">State</th><th scope="col">Since</th></tr></thead>
        <tbody>
        @for(var alert : alerts.current())
          <tr>
            <th scope="row">${alert.kind().label()}</th>
            <td class="wrap">${alert.subject().isEmpty() ? "–" : alert.subject()}</td>
            <td>@if(alert.firing())<span class="badge error">Firing</span>@else<span class="badge warning">Pending</span>@endif</td>
            <td>@template.components.time(alert.sinceMs())</td>
          </tr>
        @endfor
        </tbody>
      </table>
    </div>
  @endif
  @if(rules != null)
    <dl class="properties">
      <dt>Fire on</dt>
      <dd>${rules.kinds().size() == java.util.Arrays.stream(ClusterProblemKind.values()).filter(ClusterProblemKind::canAlert).count() ? "Every problem" : list(rules.kinds().stream().map(ClusterProblemKind::label).toList())}, ${rules.holdMs() == 0 ? "at once" : "after " + duration(rules.holdMs())}</dd>
      @if(!rules.lagThresholds().isEmpty())
        <dt>Lag thresholds</dt>
        <dd>@for(var threshold : rules.lagThresholds())<div><code>${threshold.groupPattern()}</code> above ${count(threshold.records(), "record")}</div>@endfor</dd>
      @endif
      <dt>Sent by</dt>
      <dd>
        @if(rules.senderId() == null)This console
        @else The console of broker ${rules.senderId()}. <span class="muted">If that broker has no webhook or mail recipient, set <code>castellan.console.alert.sender=always</code> on this one.</span>@endif
        @if(rules.deliveryFailure() != null)<div class="alert error">The latest notification was not delivered: ${rules.deliveryFailure()}.</div>@endif
      </dd>
    </dl>
  @endif
</section>
