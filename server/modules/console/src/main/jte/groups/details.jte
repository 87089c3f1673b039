@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.groups.GroupDetails
@import io.castellan.server.ops.groups.GroupType
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param GroupDetails.Selection input
@param GroupDetails model
!{var address = input.address();}
!{boolean consumes = model.type().consumesPartitions() || !model.topics().isEmpty();}
!{var oldest = model.oldestUnconsumed();}
@template.layout(page = page, title = address.displayName(), content = @`
  <header class="page-header">
    <div>
      <a class="breadcrumb" href="${page.link("/groups")}">Groups</a>
      <h1>${address.displayName()}</h1>
      <p class="muted wrap">
        ${model.type() == GroupType.OTHER ? "Group of protocol type " + model.protocolType() : model.type().label() + " group"}
        @if(model.coordinator() != null) · coordinated by <a href="${page.link(UrlBuilder.path("brokers", model.coordinator()))}">broker ${model.coordinator()}</a>@endif
      </p>
    </div>
    @if(!page.isReadOnly())
      <div class="actions">
        @if(consumes)<a class="button" href="${page.link(UrlBuilder.withParameter(address.url("reset"), "topic", input.topic()))}">Reset offsets</a>@endif
        @template.components.actionForm(page = page, action = address.url(), method = "DELETE", cssClass = "form inline", content = @`
          <button class="danger">Delete group</button>
        `)
      </div>
    @endif
  </header>
  @template.components.live(page = page, content = @`
    @template.components.warnings(model.warnings())
    <dl class="stats">
      <div><dt>State</dt><dd>@template.groups.state(model.state())</dd></div>
      @template.components.stat(label = "Members", value = number(model.members().total()), detail = model.assignor() == null ? null : (consumes ? "Assignor: " : "Protocol: ") + model.assignor())
      @if(consumes)
        @template.components.stat(label = "Lag", value = number(model.lag()), detail = "Records in " + count(model.topics().size(), "topic"))
        @template.components.stat(label = "Time lag", value = oldest == null ? duration(null) : oldest.timeLagText(), detail = model.partitions().pageCount() > 1 || input.topic() != null ? "Largest of the partitions shown" : "Oldest unconsumed record")
        @template.components.stat(label = "Consume rate", value = rate(model.consumeRate()), detail = "Committed records")
      @endif
    </dl>
    @if(consumes)@template.groups.partitions(page = page, input = input, model = model)@endif
    @template.groups.members(page = page, members = model.members())
  `)
  <%-- History is recorded only for groups in Kafka, and an empty parameter would select all. --%>
  @if(consumes && model.type() != GroupType.ZOOKEEPER && !model.id().isEmpty())
    @template.components.chartPanel(page = page, content = @`
      @template.components.chart(page = page, title = "Lag", metric = "lag", group = model.id())
      @template.components.chart(page = page, title = "Consume rate", metric = "records_out", group = model.id())
    `)
  @endif
  @if(!page.isReadOnly() && !model.topics().isEmpty())
    <section class="card padded">
      <h2>Delete the offsets of a topic</h2>
      @template.components.actionForm(page = page, action = address.url("offsets"), method = "DELETE", cssClass = "form inline", content = @`
        <label>Topic
          <select name="topic">
            @for(String topic : model.topics())<option selected="${topic.equals(input.topic())}">${topic}</option>@endfor
          </select>
        </label>
        <button class="danger">Delete offsets</button>
      `)
      <p class="muted">For a topic that the group no longer consumes, so that its lag is no longer counted.</p>
    </section>
  @endif
`)
