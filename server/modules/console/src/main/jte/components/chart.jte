<%-- One history chart inside components.chartPanel: @template.components.chart(page = page, title = "Lag", metric = "lag", group = id) --%>
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String title
@param String metric
@param String topic = null
@param String group = null
@param Integer broker = null
!{String source = UrlBuilder.withParameter(UrlBuilder.withParameter(UrlBuilder.withParameter(UrlBuilder.path("history", metric), "topic", topic), "group", group), "broker", broker);}
@template.components.chartFigure(page = page, title = title, source = source)
