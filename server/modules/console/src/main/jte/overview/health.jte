<%-- The headline, followed by the problems. --%>
@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import java.util.List
@import io.castellan.server.ops.health.ClusterProblem
@import io.castellan.server.ops.health.HealthStatus
@import io.castellan.server.console.health.LinkedProblem
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param HealthStatus status
@param String headline
@param List<LinkedProblem> problems
@param int unlisted = 0
!{String tone = switch (status) { case HEALTHY -> "ok"; case WARNING -> "warning"; case CRITICAL -> "error"; case UNKNOWN -> "accent"; };}
<section class="card health" aria-labelledby="headline">
  <div class="headline ${tone}">
    <svg viewBox="0 0 24 24" width="28" height="28" aria-hidden="true">
      <circle cx="12" cy="12" r="12"></circle>
      <path d="${switch (status) { case HEALTHY -> "M7 12.5l3.5 3.5 6.5-7.5"; case UNKNOWN -> "M12 11v6M12 7v.1"; default -> "M12 7v6M12 17v.1"; }}"></path>
    </svg>
    <h2 id="headline">${headline}</h2>
  </div>
  @if(!problems.isEmpty())
    <ul class="problems" aria-label="Current problems">
      @for(LinkedProblem problem : problems)
        <li>
          <div>
            @if(problem.severity() == ClusterProblem.Severity.CRITICAL)<span class="badge error">Critical</span>@else<span class="badge warning">Warning</span>@endif
          </div>
          <div>
            <h3>${problem.summary()}</h3>
            <p class="muted">${problem.impact()}</p>
            @if(!problem.affected().isEmpty())
              <div class="affected">
                @for(var link : problem.affected())<a href="${page.link(link.path())}">${link.name()}</a>@endfor
                @if(problem.moreAffected() > 0)<span class="muted">and ${number(problem.moreAffected())} more</span>@endif
              </div>
            @endif
          </div>
          <div>
            <p><strong>What to do.</strong> ${problem.remedy()}</p>
            @if(problem.command() != null)<pre>${problem.command()}</pre>@endif
          </div>
        </li>
      @endfor
    </ul>
    @if(unlisted > 0)
      <p class="more-problems muted">Not listed: ${count(unlisted, "more problem")} of the same kinds.</p>
    @endif
  @endif
</section>
