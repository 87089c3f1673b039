@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.brokers.BrokerList
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param BrokerList model
@template.brokers.clusterPage(page = page, title = "Brokers", content = @`
  @template.components.live(page = page, content = @`
    @template.components.warnings(model.warnings())
    @if(model.throttled())
      <div class="alert warning" role="status"><p>Replication is throttled. <a href="${page.link("/brokers/reassignments")}">Review or remove the throttle</a>.</p></div>
    @endif
    !{long running = model.brokers().stream().filter(BrokerList.BrokerSummary::live).count();}
    <dl class="stats">
      @template.components.stat(label = "Brokers up", value = running + " of " + model.brokers().size())
      @template.components.stat(label = "Replicas", value = number(model.brokers().stream().mapToInt(BrokerList.BrokerSummary::replicas).sum()))
      @template.components.stat(label = "Replicas out of sync", value = number(model.brokers().stream().mapToInt(BrokerList.BrokerSummary::outOfSyncReplicas).sum()))
      @template.components.stat(label = "Preferred leaders to elect", value = number(model.electablePartitions()))
    </dl>
    <section class="card">
      <div class="table-scroll" tabindex="0">
        <table>
          <thead>
          <tr>
            <th scope="col">Broker</th><th scope="col">State</th><th scope="col">Address</th><th scope="col">Rack</th>
            <th scope="col" class="numeric">Replicas</th><th scope="col" class="numeric">Leaders</th><th scope="col" class="numeric">Size</th><th scope="col">Fullest volume</th>
          </tr>
          </thead>
          <tbody>
          @for(var broker : model.brokers())
            <tr>
              <th scope="row"><a href="${page.link(UrlBuilder.path("brokers", broker.id()))}">Broker ${broker.id()}</a></th>
              <td>@template.brokers.state(broker)</td>
              <td class="mono">${broker.address() == null ? "–" : broker.address()}</td>
              <td>${broker.rack() == null ? "–" : broker.rack()}</td>
              <td class="numeric">@if(broker.outOfSyncReplicas() > 0)<span class="badge warning">${number(broker.outOfSyncReplicas())} out of sync</span> @endif${number(broker.replicas())}</td>
              <td class="numeric">${number(broker.leaders())}</td>
              <td class="numeric">${bytes(broker.sizeBytes())}</td>
              <td>@template.components.diskUse(broker.highestUsedPercent())</td>
            </tr>
          @endfor
          </tbody>
        </table>
      </div>
    </section>
    @template.brokers.leaderElection(page = page, partitions = model.electablePartitions())
  `)
`)
