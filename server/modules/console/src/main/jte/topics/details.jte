@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.topics.TopicDetails
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param TopicDetails model
@template.topics.topicPage(page = page, topic = model.name(), content = @`
  @template.components.live(page = page, content = @`
    @template.components.warnings(model.warnings())
    <dl class="stats">
      <div><dt>Replication</dt><dd>@template.components.partitionHealth(model.health())</dd></div>
      @template.components.stat(label = "Partitions", value = number(model.partitions().total()))
      @template.components.stat(label = "Records", value = number(model.records()), detail = "At most; counted by offsets")
      @template.components.stat(label = model.tiered() ? "Local size" : "Size of one replica", value = bytes(model.sizeBytes()), detail = model.tiered() ? "Of one replica" : null)
      @if(model.tiered())
        @template.components.stat(label = "Remote size", value = bytes(model.remoteSizeBytes()), detail = model.remoteSizeBytes() == null ? "Not known for every partition" : null)
        @template.components.stat(label = "Upload lag", value = number(model.uploadLag()), detail = "Records that are only on local disks")
      @endif
    </dl>
    <section class="card">
      <div class="table-scroll" tabindex="0">
        <table>
          <thead>
          <tr>
            <th scope="col">Partition</th><th scope="col">State</th><th scope="col">Leader</th><th scope="col">Replicas</th><th scope="col">In-sync replicas</th>
            <th scope="col" class="numeric">Start offset</th><th scope="col" class="numeric">End offset</th><th scope="col" class="numeric">${model.tiered() ? "Local size" : "Size"}</th>
          </tr>
          </thead>
          <tbody>
          @for(var partition : model.partitions().items())
            <tr>
              <th scope="row">${partition.partition()}</th>
              <td>@template.components.partitionHealth(partition.health())</td>
              <td>${partition.leader() == null ? "none" : partition.leader().toString()}</td>
              <td>${list(partition.replicas())}</td>
              <td>${list(partition.isr())}</td>
              <td class="numeric">${number(partition.startOffset())}</td>
              <td class="numeric">${number(partition.endOffset())}</td>
              <td class="numeric">${bytes(partition.sizeBytes())}</td>
            </tr>
          @endfor
          </tbody>
        </table>
      </div>
      @template.components.pager(page = page, list = model.partitions())
    </section>
    @if(model.tiered())
      @template.topics.tiers(model.partitions().items())
    @endif
  `)
  @if(!page.isReadOnly())
    <div class="columns">
      @if(!model.internal())
        <section class="card padded">
          <h2>Add partitions</h2>
          @template.components.actionForm(page = page, action = UrlBuilder.path("topics", model.name(), "partitions"), cssClass = "form inline", content = @`
            <label>New total <input class="short" name="count" type="number" min="${model.partitions().total() + 1}" value="${model.partitions().total() + 1}" required></label>
            <button>Add partitions</button>
          `)
        </section>
      @endif
      <section class="card padded">
        <h2>Change the replication factor</h2>
        <form class="form inline" action="${page.link("/brokers/reassignments/plan")}">
          <input type="hidden" name="topic" value="${model.name()}">
          <label>Replicas <input class="short" name="replicationFactor" type="number" min="1" value="${model.partitions().items().stream().mapToInt(partition -> partition.replicas().size()).min().orElse(1)}" required></label>
          <button>Show the plan</button>
        </form>
      </section>
      @if(!model.internal())
        <section class="card padded">
          <h2>Delete all records</h2>
          @template.components.actionForm(page = page, action = UrlBuilder.path("topics", model.name(), "records"), method = "DELETE", cssClass = "form inline", content = @`
            <label>Partition <input class="short" name="partition" type="number" min="0" max="${model.partitions().total() - 1}" placeholder="All"></label>
            <button class="danger">Empty</button>
          `)
        </section>
      @endif
    </div>
  @endif
  @if(model.id() != null)<p class="muted">Topic id <span class="mono">${model.id()}</span></p>@endif
`)
