@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.overview.ClusterOverview
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ClusterOverview model
!{var kafka = model.kafka();}
@template.layout(page = page, title = "Overview", content = @`
  <link rel="stylesheet" href="${page.asset("overview.css")}">
  @template.components.live(page = page, content = @`
    <header class="page-header">
      <h1>Overview</h1>
      @if(kafka != null && kafka.clusterId() != null)<p class="muted wrap">Cluster <span class="mono">${kafka.clusterId()}</span></p>@endif
    </header>
    @template.overview.health(page = page, status = model.status(), headline = model.headline(), problems = model.problems(), unlisted = model.problemCount() - model.problems().size())
    @if(kafka != null)
      <dl class="stats">
        @template.components.stat(label = "Brokers up", value = kafka.brokersUp().size() + " of " + kafka.brokers().size(), detail = kafka.controllerId() == null ? "controller unknown" : "controller: node " + kafka.controllerId())
        @template.components.stat(label = "Topics", value = number(kafka.topics()), detail = kafka.internalTopics() == 0 ? "none internal" : "and " + kafka.internalTopics() + " internal")
        @template.components.stat(label = "Partitions", value = number(kafka.partitions()), detail = kafka.partitionState())
        @template.overview.traffic(label = "Records in", traffic = kafka.throughput())
        @template.overview.traffic(label = "Records out", traffic = kafka.consumption())
        @template.components.stat(label = "Lag", value = number(kafka.totalLag()), detail = kafka.groups() == null ? null : "in " + count(kafka.groups(), "group"))
      </dl>
      @if(kafka.topics() == 0 && !kafka.brokersUp().isEmpty())
        @template.overview.gettingStarted(page = page, kafka = kafka, mayDescribeCluster = model.mayDescribeCluster())
      @endif
    @endif
    @if(kafka != null || model.ensemble() != null)
      <div class="servers">
        @if(kafka != null)@template.overview.brokers(page = page, kafka = kafka)@endif
        @if(model.ensemble() != null)@template.overview.ensemble(page = page, ensemble = model.ensemble())@endif
      </div>
    @endif
    @if(model.alerts() != null)@template.overview.alerts(model.alerts())@endif
    @template.overview.notChecked(model.notChecked())
  `)
  @if(model.hasHistory())
    @template.components.chartPanel(page = page, content = @`
      @if(model.mayDescribeCluster())
        @template.components.chart(page = page, title = "Records in", metric = "records_in")
        @template.components.chart(page = page, title = "Consume rate by group", metric = "records_out")
        @template.components.chart(page = page, title = "Bytes in (estimated)", metric = "bytes_in")
        @template.components.chart(page = page, title = "Bytes out to groups (estimated)", metric = "bytes_out")
        @template.components.chart(page = page, title = "Lag by group", metric = "lag")
        @template.components.chart(page = page, title = "Unhealthy partitions", metric = "unhealthy_partitions")
      @else
        @template.components.chart(page = page, title = "Consume rate by group", metric = "records_out")
        @template.components.chart(page = page, title = "Lag by group", metric = "lag")
      @endif
    `)
  @endif
`)
