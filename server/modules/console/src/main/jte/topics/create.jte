@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.topics.TopicRoutes
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param TopicRoutes.NewTopicForm model
@template.layout(page = page, title = "Create topic", content = @`
  <header class="page-header"><div><a class="breadcrumb" href="${page.link("/topics")}">Topics</a><h1>Create topic</h1></div></header>
  <section class="card padded narrow">
    @if(page.isReadOnly())<p>The console is read-only.</p>@endif
    @template.components.actionForm(page = page, action = "/topics", content = @`
      <label>Name <input name="name" maxlength="249" autocomplete="off" required autofocus>
        <small>Letters, digits, dots, underscores and hyphens.</small></label>
      <div class="columns">
        <label>Partitions <input name="partitions" type="number" min="1" placeholder="Broker default">
          <small>At most this many consumers of a group read in parallel.</small></label>
        <label>Replication factor <input name="replicationFactor" type="number" min="1" max="${model.brokers()}" placeholder="Broker default">
          <small>The cluster has ${count(model.brokers(), "live broker")}.</small></label>
      </div>
      <label>Config <textarea name="configs" class="mono" rows="4" placeholder="retention.ms=7d"></textarea>
        <small>Optional. One key=value on each line. Durations and sizes may have a unit, such as 7d or 1 GiB. For tiered storage, set remote.storage.enable=true and local.retention.ms.</small></label>
      <div class="actions"><button class="primary">Create topic</button><a class="button" href="${page.link("/topics")}">Cancel</a></div>
    `)
  </section>
`)
