@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.health.KraftStatus
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param KraftStatus model
!{var quorum = model.quorum();}
!{var fenced = model.fencedBrokers();}
@template.brokers.clusterPage(page = page, title = "Metadata quorum", content = @`
  @template.components.live(page = page, content = @`
    @if(quorum == null)
      <div class="alert error" role="status">The metadata quorum has no leader, and only a leader can list the voters. Start a majority of the controllers.</div>
    @else
      <dl class="stats">
        @template.components.stat(label = "Leader", value = "Node " + quorum.leaderId(), detail = "in epoch " + quorum.leaderEpoch())
        @template.components.stat(label = "Voters", value = number(quorum.voters().size()), detail = "and " + count(quorum.observers().size(), "observer"))
        @template.components.stat(label = "High watermark", value = number(quorum.highWatermark()), detail = "of the metadata log")
        @template.components.stat(label = "Fenced brokers", value = fenced == null ? "–" : number(fenced.size()), detail = fenced == null ? "not reported by this cluster" : null)
      </dl>
      <section class="card">
        <div class="table-scroll" tabindex="0">
          <table>
            <thead>
            <tr>
              <th scope="col">Node</th><th scope="col">Role</th><th scope="col">State</th><th scope="col">Address</th>
              <th scope="col" class="numeric">End offset</th><th scope="col" class="numeric">Lag</th><th scope="col" class="numeric">Last fetch</th>
            </tr>
            </thead>
            <tbody>
            @template.brokers.quorumReplicas(role = "Voter", replicas = quorum.voters())
            @template.brokers.quorumReplicas(role = "Observer", replicas = quorum.observers())
            </tbody>
          </table>
        </div>
      </section>
    @endif
    @if(fenced != null && !fenced.isEmpty())
      <section class="card">
        <div class="toolbar"><h2>Fenced brokers</h2><span class="muted">Registered, but stopped, starting or out of contact</span></div>
        <div class="table-scroll" tabindex="0">
          <table>
            <thead><tr><th scope="col">Broker</th><th scope="col">Address</th><th scope="col">Rack</th></tr></thead>
            <tbody>
            @for(var broker : fenced)
              <tr><th scope="row">${broker.id()}</th><td class="mono">${broker.address()}</td><td>${broker.rack() == null ? "–" : broker.rack()}</td></tr>
            @endfor
            </tbody>
          </table>
        </div>
      </section>
    @endif
    @if(!model.features().isEmpty())
      <section class="card">
        <div class="toolbar"><h2>Features</h2><span class="muted">Change them with <code>kafka-features.sh</code></span></div>
        <div class="table-scroll" tabindex="0">
          <table>
            <thead><tr><th scope="col">Feature</th><th scope="col" class="numeric">Finalized level</th><th scope="col" class="numeric">Supported levels</th></tr></thead>
            <tbody>
            @for(var feature : model.features())
              <tr>
                <th scope="row" class="mono">${feature.name()}</th>
                <td class="numeric">${feature.finalizedLevel()}</td>
                <td class="numeric">${feature.minSupported()} to ${feature.maxSupported()}</td>
              </tr>
            @endfor
            </tbody>
          </table>
        </div>
      </section>
    @endif
  `)
`)
