@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.brokers.ReassignmentProgress
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ReassignmentProgress model
!{var throttle = model.throttle();}
!{boolean moving = model.partitions().total() > 0;}
@template.brokers.clusterPage(page = page, title = "Reassignment", content = @`
  @template.components.live(page = page, seconds = moving || model.unfinished() != null ? 2 : 5, content = @`
    @template.components.warnings(model.warnings())
    @if(model.unfinished() != null)
      <section class="card padded">
        <h2>The ${model.unfinished().purpose()}</h2>
        @if(model.unfinished().runsHere())
          <p role="status">${model.runStatus()}</p>
        @else
          <p>It runs elsewhere, or was interrupted.</p>
          <form class="form inline" action="${page.link("/brokers/reassignments/plan")}">
            @for(int id : model.unfinished().drain())<input type="hidden" name="drain" value="${id}">@endfor
            <button>Propose a plan to continue here</button>
          </form>
        @endif
        @if(!moving)
          @template.components.actionForm(page = page, action = "/brokers/reassignments", method = "DELETE", cssClass = "form inline", content = @`
            <button class="danger">Cancel reassignment</button>
          `)
        @endif
      </section>
    @elseif(model.runStatus() != null)
      <p role="status">Last run: ${model.runStatus()}</p>
    @endif
    @if(moving)
      <section class="card">
        <div class="toolbar">
          <h2>Moving ${count(model.partitions().total(), "partition")}, ${bytes(model.remainingBytes())} left to copy</h2>
          @template.components.actionForm(page = page, action = "/brokers/reassignments", method = "DELETE", cssClass = "form inline", content = @`
            <button class="danger">Cancel reassignment</button>
          `)
        </div>
        <div class="table-scroll" tabindex="0">
          <table>
            <thead><tr><th scope="col">Topic</th><th scope="col" class="numeric">Partition</th><th scope="col">From brokers</th><th scope="col">To brokers</th><th scope="col">Copied</th></tr></thead>
            <tbody>
            @for(var move : model.partitions().items())
              <tr>
                <th scope="row" class="wrap"><a href="${page.link(UrlBuilder.path("topics", move.topic()))}">${move.topic()}</a></th>
                <td class="numeric">${move.partition()}</td>
                <td>${list(move.from())}</td>
                <td>${list(move.to())}</td>
                <td><progress max="${Math.max(1, move.totalBytes())}" value="${move.copiedBytes()}" aria-label="Copied"></progress> ${bytes(move.copiedBytes())} of ${bytes(move.totalBytes())}</td>
              </tr>
            @endfor
            </tbody>
          </table>
        </div>
        @template.components.pager(page = page, list = model.partitions())
      </section>
    @elseif(model.unfinished() != null)
      <p class="muted">No replica is moving between brokers.</p>
    @elseif(throttle.exists())
      <div class="alert warning" role="status"><strong>A throttle is still set, although no reassignment is in progress.</strong> It slows down replicas that have to catch up, for example after a restart.</div>
    @else
      <p class="muted">No reassignment is in progress, and replication is not throttled.</p>
    @endif
    @if(moving || throttle.exists())
      <section class="card padded">
        <h2>Replication throttle</h2>
        @if(!throttle.exists())<p>Replication is not throttled.</p>@endif
        <dl class="properties">
          @for(var rate : throttle.brokers())
            <dt>Broker ${rate.broker()}</dt><dd>${rate.bytesPerSecond() == null ? "Set; the broker hides the rate" : bytes(rate.bytesPerSecond()) + "/s"}</dd>
          @endfor
          @if(!throttle.topics().isEmpty())
            <dt>Topics</dt><dd>${list(throttle.topics().stream().limit(20).toList())}@if(throttle.topics().size() > 20) and ${number(throttle.topics().size() - 20)} more@endif</dd>
          @endif
        </dl>
        @if(moving)
          @template.components.actionForm(page = page, action = "/brokers/reassignments/throttle", method = "PUT", cssClass = "form inline", content = @`
            <label>New rate for each broker, in MiB/s <input name="throttleMibPerSecond" type="number" min="0.001" step="any" required></label>
            <button>Set throttle</button>
          `)
        @endif
        @if(throttle.exists())
          @template.components.actionForm(page = page, action = "/brokers/reassignments/throttle", method = "DELETE", cssClass = "form inline", content = @`
            <button class="${moving ? null : "primary"}">Remove throttle</button>
          `)
        @endif
      </section>
    @endif
    @if(!moving)
      @template.brokers.leaderElection(page = page, partitions = model.electablePartitions())
    @endif
  `)
  <div class="columns wide">
    <section class="card padded">
      <h2>Balance the cluster</h2>
      <p>Spreads data, traffic, replicas and preferred leaders evenly over brokers, disks and racks, for example after you add a broker.</p>
      <div class="actions"><a class="button" href="${page.link("/brokers/reassignments/plan")}">Propose a plan to balance</a></div>
    </section>
    <form class="card padded" action="${page.link("/brokers/reassignments/plan")}">
      <h2>Drain brokers</h2>
      <p>Moves all replicas off the selected brokers, so that you can remove them from the cluster.</p>
      <label>Brokers to drain
        <select name="drain" multiple required size="${Math.min(6, model.brokers().size())}">
          @for(int id : model.brokers())<option value="${id}">Broker ${id}</option>@endfor
        </select>
      </label>
      <div class="actions"><button>Propose a plan to drain</button></div>
    </form>
  </div>
`)
