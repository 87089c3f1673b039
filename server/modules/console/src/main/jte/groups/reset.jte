@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import java.util.Objects
@import io.castellan.server.console.groups.OffsetResetPreview
@import io.castellan.server.console.groups.OffsetResetRequest
@import io.castellan.server.ops.groups.OffsetReset.Target
@import io.castellan.server.ops.ApiJson
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param OffsetResetRequest input
@param OffsetResetPreview model
!{var address = input.address();}
@template.layout(page = page, title = "Reset offsets of " + address.displayName(), content = @`
  <link rel="stylesheet" href="${page.asset("groups.css")}">
  <header class="page-header">
    <div>
      <a class="breadcrumb" href="${page.link("/groups")}">Groups</a> <a class="breadcrumb wrap" href="${page.link(address.url())}">${address.displayName()}</a>
      <h1>Reset offsets</h1>
    </div>
  </header>
  <section class="card padded">
    <%-- The response is either this page with a new preview, or a failure. --%>
    <form class="form reset-form" action="${page.link(page.path())}" hx-get="${page.link(page.path())}" hx-target="#preview" hx-select="#preview > *, .alert[role=alert]" hx-replace-url="true" hx-sync="this:replace">
      @if(input.storage() != null)<input type="hidden" name="storage" value="${input.storage().name()}">@endif
      <div class="columns">
        <label>Topic <input name="topic" value="${input.topic()}" list="group-topics" placeholder="All topics of the group" autocomplete="off"></label>
        <label>Partitions <input name="partitions" value="${input.partitions().isEmpty() ? null : list(input.partitions())}" placeholder="All, or a list such as 0, 2" autocomplete="off"></label>
        <label>Reset to
          <select name="to">
            <option value="earliest" selected="${input.to() == Target.EARLIEST}">The earliest offset</option>
            <option value="latest" selected="${input.to() == Target.LATEST}">The latest offset</option>
            <option value="time" selected="${input.to() == Target.TIME}">A point in time</option>
            <option value="offset" selected="${input.to() == Target.OFFSET}">A specific offset</option>
            <option value="shift" selected="${input.to() == Target.SHIFT}">The current offset, shifted</option>
          </select>
        </label>
        <label class="reset-time">Time (UTC) <input name="time" type="datetime-local" step="any" value="${input.timeFieldValue()}"></label>
        <label class="reset-offset">Offset <input name="offset" type="number" value="${Objects.toString(input.offset(), null)}"></label>
        <label class="reset-shift">Shift by <input name="shiftBy" type="number" value="${Objects.toString(input.shiftBy(), null)}">
          <small>A negative number goes back.</small></label>
      </div>
      <datalist id="group-topics">@for(String topic : model.topics())<option value="${topic}"></option>@endfor</datalist>
      <div class="actions"><button>Preview</button><span class="muted">A preview changes nothing.</span></div>
    </form>
  </section>
  <div id="preview" class="stack">
    @if(model.members() > 0)
      <div class="alert warning" role="status">
        <strong>The group has ${count(model.members(), "member")}, so its offsets cannot be reset.</strong>
        Stop all its consumers, wait until its state is Empty, and preview again.
      </div>
    @endif
    @for(String note : model.notes())<div class="alert accent" role="status">${note}</div>@endfor
    @if(!model.changes().isEmpty())
      <section class="card">
        <div class="toolbar">
          <h2>Preview of ${count(model.changes().size(), "partition")}</h2>
          @if(model.members() == 0)
            @template.components.actionForm(page = page, action = address.url("offsets"), cssClass = "form inline", content = @`
              <input type="hidden" name="offsets" value="${ApiJson.write(model.offsets())}">
              <button class="primary">Apply these offsets</button>
            `)
          @endif
        </div>
        <div class="table-scroll" tabindex="0">
          <table>
            <thead>
            <tr>
              <th scope="col">Topic</th><th scope="col" class="numeric">Partition</th><th scope="col" class="numeric">Current offset</th>
              <th scope="col" class="numeric">New offset</th><th scope="col">Effect</th><th scope="col" class="numeric">New lag</th>
            </tr>
            </thead>
            <tbody>
            @for(var change : model.changes())
              <tr>
                <th scope="row" class="wrap">${change.topic()}</th>
                <td class="numeric">${change.partition()}</td>
                <td class="numeric">${number(change.currentOffset())}</td>
                <td class="numeric"><strong>${number(change.newOffset())}</strong></td>
                <td>
                  @if(change.currentOffset() == null)<span class="muted">First offset</span>
                  @elseif(change.newOffset() > change.currentOffset())<span class="badge warning">Forward by ${number(change.newOffset() - change.currentOffset())}</span>
                  @elseif(change.newOffset() < change.currentOffset())<span class="badge accent">Back by ${number(change.currentOffset() - change.newOffset())}</span>
                  @else<span class="muted">No change</span>@endif
                </td>
                <td class="numeric">${number(change.newLag())}</td>
              </tr>
            @endfor
            </tbody>
          </table>
        </div>
      </section>
    @elseif(input.to() != null)
      <section class="card empty">
        <h2>Nothing to reset</h2>
        <p>The group has no offsets in these partitions. To give it its first offsets, enter a topic.</p>
      </section>
    @endif
  </div>
`)
