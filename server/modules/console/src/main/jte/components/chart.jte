<%-- One history chart inside components.chartPanel: @template.components.chart(page = page, title = "Lag", metric = "lag", group = id) --%>
@import io.castellan.server.console.common.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String title
@param String metric
@param String topic = null
@param String group = null
@param Integer broker = null
!{String source = UrlBuilder.withParameter(UrlBuilder.withParameter(UrlBuilder.withParameter(UrlBuilder.path("api", "v1", "history", metric), "topic", topic), "group", group), "broker", broker);}
<figure class="card chart" data-chart-source="${page.link(source)}">
  <figcaption><h3>${title}</h3><span class="chart-latest"></span></figcaption>
  <div class="chart-plot" aria-hidden="true" hidden></div>
  <p class="chart-message">Loading…</p>
  <p class="chart-summary visually-hidden"></p>
</figure>
