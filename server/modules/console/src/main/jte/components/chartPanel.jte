<%-- The range buttons and scripts for the charts in its content. Use one per page, outside components.live. --%>
@import gg.jte.Content
@import io.castellan.server.console.web.TemplateContext
@import java.util.List
@param TemplateContext page
@param String title = "History"
@param List<String> ranges = java.util.List.of("1 h", "6 h", "24 h", "7 d", "15 d")
@param Content content
<link rel="stylesheet" href="${page.asset("uPlot.min.css")}">
<link rel="stylesheet" href="${page.asset("history.css")}">
<script src="${page.asset("uPlot.iife.min.js")}" defer></script>
<script src="${page.asset("history.js")}" defer></script>
<section class="stack" aria-label="${title}">
  <div class="chart-toolbar">
    <h2>${title} <small>Times in <span data-zone-name>UTC</span></small></h2>
    <div class="chart-ranges" role="group" aria-label="Time range">
      @for(String range : ranges)
        <button type="button" data-chart-range="${range.replace(" ", "")}" aria-pressed="false">${range}</button>
      @endfor
    </div>
  </div>
  <noscript><div class="alert">Charts need JavaScript. Their data is available under ${page.apiLink("")}.</div></noscript>
  <div class="charts">${content}</div>
</section>
