@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.brokers.ReassignmentPlan
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ReassignmentPlan.PlanGoal input
@param ReassignmentPlan model
!{String title = "Plan to " + input.purpose();}
!{boolean resizes = input.topic() != null;}
!{boolean copies = !resizes || model.replicasToCopy() > 0;}
@template.layout(page = page, title = title, content = @`
  <header class="page-header"><div><a class="breadcrumb" href="${page.link(resizes ? UrlBuilder.path("topics", input.topic()) : "/brokers/reassignments")}">${resizes ? input.topic() : "Reassignment"}</a><h1>${title}</h1></div></header>
  @for(String warning : model.warnings())<div class="alert warning" role="status">${warning}</div>@endfor
  @if(model.leaderlessPartitions() > 0)
    <div class="alert warning" role="status">The plan leaves out ${count(model.leaderlessPartitions(), "partition")} without a leader to copy from. Start a broker that has an in-sync replica first.</div>
  @endif
  @if(model.moves().total() == 0)
    <section class="card empty">
      <h2>Nothing to move</h2>
      <p>${resizes ? "Every partition that has a leader already has this many replicas." : input.drain().isEmpty() ? "The brokers are as even as racks, disks and partition sizes allow." : "No replica that can be moved is on the selected brokers."}</p>
    </section>
  @else
    <dl class="stats">
      @template.components.stat(label = "Partitions to change", value = number(model.moves().total()))
      @template.components.stat(label = "Replicas to copy", value = number(model.replicasToCopy()))
      @template.components.stat(label = "Data to copy", value = bytes(model.bytesToCopy()))
    </dl>
  @endif
  @if(model.moves().total() > 0 || (model.batchable() && (model.resumes() || !input.drain().isEmpty())))
    @if(!page.isReadOnly())
      <section class="card padded">
        @template.components.actionForm(page = page, action = "/brokers/reassignments", cssClass = "form inline", content = @`
          <input type="hidden" name="planId" value="${model.planId()}">
          @for(int id : input.drain())<input type="hidden" name="drain" value="${id}">@endfor
          @if(resizes)
            <input type="hidden" name="topic" value="${input.topic()}">
            <input type="hidden" name="replicationFactor" value="${input.replicationFactor()}">
          @endif
          @if(copies)
            <label>Throttle for each broker, in MiB/s <input name="throttleMibPerSecond" type="number" min="0.001" step="any" value="50" placeholder="No throttle"></label>
          @endif
          @if(model.batchable())
            <label class="checkbox"><input type="checkbox" name="batched" value="true" checked> In batches, and remove the throttle afterwards</label>
          @endif
          <button class="primary">Execute this plan</button>
        `)
        @if(copies)<p class="muted">The throttle must exceed the rate at which producers write to these partitions, or the new replicas never catch up.</p>@endif
      </section>
    @endif
  @endif
  <section class="card">
    <div class="table-scroll" tabindex="0">
      <table>
        <thead><tr><th scope="col">Broker</th><th scope="col">Rack</th><th scope="col">Disk, now → planned</th><th scope="col">Writes per second</th><th scope="col">Replicas</th><th scope="col">Preferred leaders</th></tr></thead>
        <tbody>
        @for(var broker : model.brokers())
          <tr>
            <th scope="row"><a href="${page.link(UrlBuilder.path("brokers", broker.id()))}">Broker ${broker.id()}</a></th>
            <td>${broker.rack() == null ? "–" : broker.rack()}</td>
            @template.brokers.loadChange(before = broker.bytesBefore(), after = broker.bytesAfter(), max = model.max(b -> Math.max(b.bytesBefore(), b.bytesAfter())), format = value -> bytes(value))
            @template.brokers.loadChange(before = broker.bytesPerSecondBefore(), after = broker.bytesPerSecondAfter(), max = model.max(b -> Math.max(b.bytesPerSecondBefore(), b.bytesPerSecondAfter())), format = value -> bytes(value))
            @template.brokers.loadChange(before = broker.replicasBefore(), after = broker.replicasAfter(), max = model.max(b -> Math.max(b.replicasBefore(), b.replicasAfter())), format = value -> number(value))
            @template.brokers.loadChange(before = broker.preferredLeadersBefore(), after = broker.preferredLeadersAfter(), max = model.max(b -> Math.max(b.preferredLeadersBefore(), b.preferredLeadersAfter())), format = value -> number(value))
          </tr>
        @endfor
        </tbody>
      </table>
    </div>
  </section>
  <section class="card">
    <div class="table-scroll" tabindex="0">
      <table>
        <thead><tr><th scope="col">Disk</th><th scope="col" class="numeric">Size</th><th scope="col">Logs, now → planned</th><th scope="col">Full</th></tr></thead>
        <tbody>
        @for(var disk : model.disks())
          <tr>
            <th scope="row" class="wrap">Broker ${disk.broker()}: ${list(disk.directories())}@if(disk.cordoned()) (cordoned)@endif</th>
            <td class="numeric">${disk.totalBytes() == null ? "–" : bytes(disk.totalBytes())}</td>
            <td>${bytes(disk.bytesBefore())} → <strong>${bytes(disk.bytesAfter())}</strong></td>
            @if(disk.totalBytes() == null)
              <td>–</td>
            @else
              @template.brokers.loadChange(before = disk.percentBefore(), after = disk.percentAfter(), max = 100, format = value -> value + "%")
            @endif
          </tr>
        @endfor
        </tbody>
      </table>
    </div>
  </section>
  @if(model.moves().total() > 0)
    <section class="card">
      <div class="table-scroll" tabindex="0">
        <table>
          <thead><tr><th scope="col">Topic</th><th scope="col" class="numeric">Partition</th><th scope="col">Current replicas</th><th scope="col">Planned replicas</th><th scope="col" class="numeric">To copy</th></tr></thead>
          <tbody>
          @for(var move : model.moves().items())
            <tr>
              <th scope="row" class="wrap"><a href="${page.link(UrlBuilder.path("topics", move.topic()))}">${move.topic()}</a></th>
              <td class="numeric">${move.partition()}</td>
              <td>${list(move.from())}</td>
              <td>${list(move.to())}@for(var target : move.directories())<div class="muted">${target.path()} on broker ${target.broker()}</div>@endfor</td>
              <td class="numeric">@if(move.adding().isEmpty() && move.directories().isEmpty())<span class="muted">${resizes ? "Nothing" : "Order only"}</span>@else${bytes(move.bytesToCopy())}@endif</td>
            </tr>
          @endfor
          </tbody>
        </table>
      </div>
      @template.components.pager(page = page, list = model.moves())
    </section>
  @endif
  <p class="muted">${resizes ? "The plan only adds or removes replicas. It keeps the leaders, and as many racks as it can." : "The plan covers the topics that you may describe."} The first replica of a partition is its preferred leader.</p>
`)
