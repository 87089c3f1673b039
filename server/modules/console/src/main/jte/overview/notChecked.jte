@import java.util.List
@import io.castellan.server.ops.health.SkippedHealthCheck
@param List<SkippedHealthCheck> checks
@if(!checks.isEmpty())
  <section class="not-checked" aria-labelledby="not-checked-title">
    <h2 id="not-checked-title">Not checked</h2>
    <ul>
      @for(var check : checks)<li><strong>${check.what()}.</strong> ${check.reason()}</li>@endfor
    </ul>
  </section>
@endif
