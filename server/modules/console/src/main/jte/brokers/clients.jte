@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.brokers.ConnectionsByClientSoftware
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ConnectionsByClientSoftware.ClientSelection input
@param ConnectionsByClientSoftware model
@template.brokers.brokerPage(page = page, id = input.id(), content = @`
  @if(!model.supported())
    <section class="card empty">
      <h2>This broker does not report its clients</h2>
      <p>Apache Kafka has these counts only in JMX, under <code>kafka.server:type=socket-server-metrics</code>.</p>
    </section>
  @else
    @template.components.live(page = page, content = @`
      <section class="card">
        <div class="toolbar"><h2>${count(model.connections(), "open connection")}</h2></div>
        <div class="table-scroll" tabindex="0">
          <table>
            <thead><tr><th scope="col">Software</th><th scope="col">Version</th><th scope="col">Listener</th><th scope="col" class="numeric">Connections</th></tr></thead>
            <tbody>
            @for(var client : model.clients().items())
              <tr>
                <th scope="row" class="wrap">${client.name()}</th>
                <td class="mono wrap">${client.version()}</td>
                <td>${client.listener()}</td>
                <td class="numeric">${number(client.connections())}</td>
              </tr>
            @endfor
            </tbody>
          </table>
        </div>
        @template.components.pager(page = page, list = model.clients())
      </section>
    `)
    <p class="muted">Clients report their own name and version. Those that do not, such as KafkaJS and Castellan's brokers, appear as unknown. The counts include this console and other brokers.</p>
  @endif
`)
