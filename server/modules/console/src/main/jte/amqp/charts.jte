<%-- The history of the cluster, a queue or an exchange. By default RabbitMQ keeps a day only for the cluster. --%>
@import java.util.List
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String vhost = null
@param String queue = null
@param String exchange = null
!{String query = UrlBuilder.withParameter(UrlBuilder.withParameter(UrlBuilder.withParameter("", "vhost", vhost), "queue", queue), "exchange", exchange);}
@template.components.chartPanel(page = page, ranges = vhost == null ? List.of("10 m", "1 h", "8 h", "24 h") : List.of("10 m", "1 h"), content = @`
  @if(exchange == null)@template.components.chartFigure(page = page, title = "Queued messages", source = "/amqp/history/lengths" + query)@endif
  @template.components.chartFigure(page = page, title = "Message rates", source = "/amqp/history/rates" + query)
`)
