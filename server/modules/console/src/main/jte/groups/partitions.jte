<%-- A group's offset and lag in each partition. --%>
@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.groups.GroupDetails
@import io.castellan.server.console.groups.GroupDetails.SortKey
@import io.castellan.server.ops.groups.GroupType
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param GroupDetails.Selection input
@param GroupDetails model
<section class="card">
  <div class="toolbar">
    <h2>Partitions</h2>
    @if(input.topic() != null)
      <span class="muted wrap">Only ${input.topic()}</span> <a href="${page.link(page.urlWith("topic", null))}">Show all topics</a>
    @endif
  </div>
  @if(model.partitions().total() == 0)
    <div class="empty"><p>The group has no offsets and no assigned partitions in ${input.topic() == null ? "the topics that you may describe" : "this topic"}.</p></div>
  @else
    <div class="table-scroll" tabindex="0">
      <table>
        <thead>
        <tr>
          @template.components.sortHeader(page = page, label = "Topic", key = SortKey.PARTITION, active = input.sort() != SortKey.LAG, ascending = true)
          <th scope="col" class="numeric">Partition</th>
          <th scope="col" class="numeric">${model.type() == GroupType.SHARE ? "Start offset" : "Committed offset"}</th>
          <th scope="col" class="numeric">End offset</th>
          @template.components.sortHeader(page = page, label = "Lag", key = SortKey.LAG, active = input.sort() == SortKey.LAG, numeric = true)
          <th scope="col" class="numeric">Time lag</th>
          <th scope="col">Consumer</th>
        </tr>
        </thead>
        <tbody>
        @for(var partition : model.partitions().items())
          <tr>
            <th scope="row" class="wrap"><a href="${page.link(UrlBuilder.path("topics", partition.topic()))}">${partition.topic()}</a></th>
            <td class="numeric">${partition.partition()}</td>
            <td class="numeric">
              @if(partition.outOfRange())<span class="badge warning" title="The log does not contain this offset, so a consumer starts where auto.offset.reset says.">Out of range</span>@endif
              @if(partition.committedOffset() == null && partition.lag() != null)<span class="badge warning" title="The lag counts the whole log. It is smaller if the consumer started at the end, or does not commit.">No commit</span>
              @elseif(partition.committedOffset() == null || partition.committedOffset() < 0)${number(partition.committedOffset())}
              @else<a href="${page.link(UrlBuilder.path("topics", partition.topic(), "messages") + "?partition=" + partition.partition() + "&offset=" + partition.committedOffset())}" title="Show the records that the group reads next">${number(partition.committedOffset())}</a>
              @endif
            </td>
            <td class="numeric">${number(partition.endOffset())}</td>
            <td class="numeric">${number(partition.lag())}</td>
            <td class="numeric" title="${partition.lagEstimated() ? "Estimated from offset lookups by time, without reading the record." : null}">${partition.timeLagText()}</td>
            <td class="wrap">${list(partition.consumers())}</td>
          </tr>
        @endfor
        </tbody>
      </table>
    </div>
    @template.components.pager(page = page, list = model.partitions(), label = "Pages of partitions")
  @endif
</section>
