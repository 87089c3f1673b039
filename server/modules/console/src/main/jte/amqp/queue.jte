@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.amqp.ConnectionPageRoutes
@import io.castellan.server.console.amqp.QueueDetails
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param QueueDetails model
!{var queue = model.queue();}
@template.amqp.queuePage(page = page, queue = queue, content = @`
  @template.components.live(page = page, content = @`
    <dl class="stats">
      <div><dt>State</dt><dd>@template.amqp.state(queue.state())</dd></div>
      @template.components.stat(label = "Ready", value = number(queue.ready()))
      @template.components.stat(label = "Unacknowledged", value = number(queue.unacknowledged()))
      @template.components.stat(label = "Size of bodies", value = bytes(model.messageBytes()))
      @template.components.stat(label = "Published", value = rate(queue.publishRate()), detail = rate(queue.deliverRate()) + " delivered")
    </dl>
    <section class="card">
      <div class="toolbar"><h2>Consumers</h2>@if(model.consumers().total() == 0)<span class="muted">None</span>@endif</div>
      @if(model.consumers().total() > 0)
        <div class="table-scroll" tabindex="0">
          <table>
            <thead><tr><th scope="col">Tag</th><th scope="col">Connection</th><th scope="col" class="numeric">Channel</th><th scope="col">Acknowledgement</th><th scope="col" class="numeric">Prefetch</th></tr></thead>
            <tbody>
            @for(var consumer : model.consumers().items())
              <tr>
                <th scope="row" class="wrap">${consumer.tag()}@if(!consumer.active()) <span class="badge">Waiting</span>@endif</th>
                <td><a href="${page.link(ConnectionPageRoutes.url(consumer.connection()))}">${consumer.connection()}</a></td>
                <td class="numeric">${number(consumer.channel())}</td>
                <td>${consumer.manualAck() ? "Manual" : "Automatic"}</td>
                <td class="numeric">${Long.valueOf(0).equals(consumer.prefetch()) ? "No limit" : number(consumer.prefetch())}</td>
              </tr>
            @endfor
            </tbody>
          </table>
        </div>
        @template.components.pager(page = page, list = model.consumers(), label = "Pages of consumers")
      @endif
    </section>
  `)
  @template.amqp.charts(page = page, vhost = queue.vhost(), queue = queue.name())
  @template.amqp.bindings(page = page, bindings = model.bindings(), form = @`
    <input type="hidden" name="vhost" value="${queue.vhost()}">
    <input type="hidden" name="destinationType" value="queue">
    <input type="hidden" name="destination" value="${queue.name()}">
    <label>From exchange <input name="source" autocomplete="off" required></label>
  `)
  <section class="card padded">
    <h2>Settings</h2>
    <dl class="properties">
      <dt>Node</dt><dd>${model.node()}</dd>
      @if(!model.members().isEmpty())<dt>Replicas</dt><dd>${list(model.members())}</dd>@endif
      <dt>Arguments</dt><dd>@template.amqp.fieldTable(model.arguments())</dd>
      <dt>Policy</dt><dd>${model.policy().isEmpty() ? "None" : model.policy()}</dd>
      @if(!model.operatorPolicy().isEmpty())<dt>Operator policy</dt><dd>${model.operatorPolicy()}</dd>@endif
      @if(!model.policyDefinition().isEmpty())<dt>Set by policy</dt><dd>@template.amqp.fieldTable(model.policyDefinition())</dd>@endif
    </dl>
  </section>
`)
