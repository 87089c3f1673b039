@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.brokers.BrokerDetails
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param BrokerDetails model
!{var broker = model.broker();}
@template.brokers.brokerPage(page = page, id = broker.id(), content = @`
  @template.components.live(page = page, content = @`
    @template.components.warnings(model.warnings())
    <dl class="stats">
      <div>
        <dt>State</dt><dd>@template.brokers.state(broker)</dd>
        <dd class="detail">${broker.address()}@if(broker.rack() != null), rack ${broker.rack()}@endif</dd>
      </div>
      @template.components.stat(label = "Replicas", value = number(broker.replicas()), detail = number(broker.outOfSyncReplicas()) + " out of sync")
      @template.components.stat(label = "Leaders", value = number(broker.leaders()), detail = "Preferred for " + count(broker.preferredLeaders(), "partition"))
      @template.components.stat(label = "Size", value = bytes(broker.sizeBytes()))
    </dl>
    @if(!broker.live())
      <section class="card empty">
        <h2>This broker is down</h2>
        <p>Replicas are assigned to it, but it is not registered in the cluster. Start it again, or drain it if it will not return.</p>
      </section>
    @elseif(!broker.logDirs().isEmpty())
      <section class="card">
        <div class="table-scroll" tabindex="0">
          <table>
            <thead>
            <tr>
              <th scope="col">Directory</th><th scope="col">State</th><th scope="col" class="numeric">Replicas</th><th scope="col" class="numeric">Size</th>
              <th scope="col" class="numeric">Free space</th><th scope="col" class="numeric">Volume size</th><th scope="col">Volume used</th>
            </tr>
            </thead>
            <tbody>
            @for(var directory : broker.logDirs())
              <tr>
                <th scope="row" class="mono wrap">${directory.path()}</th>
                @if(directory.offline())
                  <td><span class="badge error">Offline</span></td>
                  <td colspan="5" class="wrap">The broker's log has the I/O error. Repair the disk, then restart the broker.</td>
                @else
                  <td><span class="badge ok">Online</span></td>
                  <td class="numeric">${number(directory.replicas())}</td>
                  <td class="numeric">${bytes(directory.sizeBytes())}</td>
                  <td class="numeric">${bytes(directory.freeBytes())}</td>
                  <td class="numeric">${bytes(directory.totalBytes())}</td>
                  <td>@template.components.diskUse(directory.usedPercent())</td>
                @endif
              </tr>
            @endfor
            </tbody>
          </table>
        </div>
      </section>
    @endif
  `)
`)
