@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.amqp.QueueMessages
@import io.castellan.server.console.client.AmqpName
@import io.castellan.server.ops.records.KeyValueDisplayFormat
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param QueueMessages.Query input
@param QueueMessages model
!{var queue = model.queue();}
!{int shown = input.count() == null ? 10 : input.count();}
@template.amqp.queuePage(page = page, queue = queue, content = @`
  <link rel="stylesheet" href="${page.asset("messages.css")}">
  <script src="${page.asset("json.js")}" defer></script>
  @if(!model.canPeek())
    <section class="card empty">
      <h2>These messages cannot be shown</h2>
      @if(queue.isStream())
        <p>RabbitMQ's management API cannot read a stream. Use a consumer.</p>
      @else
        <p>RabbitMQ can show a message only by delivering it, which counts towards its delivery limit and can drop it.</p>
      @endif
    </section>
  @elseif(model.messages().isEmpty() && !queue.isStream())
    <section class="card empty"><h2>No message is ready</h2><p>Messages that a consumer has not yet acknowledged are not shown.</p></section>
  @else
    <form class="form inline">
      <input type="hidden" name="vhost" value="${queue.vhost()}">
      <input type="hidden" name="name" value="${queue.name()}">
      <label>Messages to show <input name="count" type="number" min="1" max="100" value="${shown}"></label>
      @if(queue.isStream())<label>From offset <input name="offset" type="number" min="0" placeholder="The latest" value="${input.offset()}"></label>@endif
      <button>Refresh</button>
    </form>
    @if(!queue.isStream())
      <p class="muted">The next ${count(model.messages().size(), "message")} for delivery. Looking does not change the queue.</p>
    @elseif(model.messages().isEmpty())
      <section class="card empty"><h2>${input.offset() == null ? "The stream is empty" : "No message at or after this offset"}</h2></section>
    @else
      !{Long first = model.messages().get(0).offset();}
      !{Long last = model.messages().get(model.messages().size() - 1).offset();}
      <nav class="actions" aria-label="Messages">
        <a class="button" href="${page.link(page.urlWith("offset", 0))}">Oldest</a>
        @if(first != null && first > 0)<a class="button" href="${page.link(page.urlWith("offset", Math.max(0, first - shown)))}">Older</a>@endif
        @if(last != null && input.offset() != null)<a class="button" href="${page.link(page.urlWith("offset", last + 1))}">Newer</a>@endif
        <a class="button" href="${page.link(page.urlWith("offset", null))}">Latest</a>
      </nav>
    @endif
    @if(model.hasDeadLetters() && !page.isReadOnly())
      <section class="card padded">
        <h2>Dead letters</h2>
        <p class="muted">Each goes back to the queue in its x-death header, and leaves this one only after that queue has confirmed it.</p>
        @template.components.actionForm(page = page, action = queue.id().url("/amqp/queues/redrive"), cssClass = "form inline", content = @`
          <label>Messages to move <input name="count" type="number" min="1" value="${Math.max(model.messages().size(), queue.ready() == null ? 0 : queue.ready())}" required></label>
          <button class="primary">Move back</button>
        `)
      </section>
    @endif
    @for(int i = 0; i < model.messages().size(); i++)
      !{var message = model.messages().get(i);}
      !{var body = message.body();}
      <section class="card padded">
        <div class="actions message-heading">
          <h2>${message.offset() == null ? "Message " + (i + 1) : "Offset " + message.offset()}</h2>
          @if(body.binary())<span class="badge">Binary</span>@endif
          <span class="muted">${bytes((long) body.sizeBytes())}</span>
        </div>
        @if(body.sizeBytes() > 0)
          <%-- HTML drops a line break that directly follows a pre tag, so the content is in a code tag. --%>
          <pre tabindex="0" class="${body.format() == KeyValueDisplayFormat.HEX ? "hex-dump" : null}"><code data-json="${body.format() == KeyValueDisplayFormat.JSON}">${body.block()}</code></pre>
        @endif
        @if(body.truncated())<p class="muted">Only the beginning is shown.</p>@endif
        <dl class="properties">
          <dt>Exchange</dt><dd>${AmqpName.ofExchange(queue.vhost(), message.exchange()).name()}</dd>
          <dt>Routing key</dt><dd class="mono">${message.routingKey()}</dd>
          @if(message.death() != null)
            <dt>Dead-lettered</dt>
            <dd>by <a href="${page.link(new AmqpName(queue.vhost(), message.death().queue()).queueUrl())}">${message.death().queue()}</a>: ${message.death().reason()}@if(message.death().count() != null), ${count(message.death().count(), "time")}@endif</dd>
          @endif
          @if(!message.properties().isEmpty())<dt>Properties</dt><dd>@template.amqp.fieldTable(message.properties())</dd>@endif
          @if(!message.headers().isEmpty())<dt>Headers</dt><dd>@template.amqp.fieldTable(message.headers())</dd>@endif
        </dl>
      </section>
    @endfor
  @endif
`)
