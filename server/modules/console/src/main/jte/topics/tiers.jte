<%-- Both tiers of the partitions of a tiered topic. --%>
@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.topics.DescribedTopic
@import java.util.List
@param List<DescribedTopic.PartitionDetails> partitions
<section class="card">
  <div class="toolbar"><h2>Tiered storage</h2></div>
  <div class="table-scroll" tabindex="0">
    <table>
      <thead>
      <tr>
        <th scope="col">Partition</th><th scope="col" class="numeric">Start offset</th><th scope="col" class="numeric">Local start offset</th>
        <th scope="col" class="numeric">Last uploaded offset</th><th scope="col" class="numeric">Upload lag</th><th scope="col" class="numeric">Remote size</th>
      </tr>
      </thead>
      <tbody>
      @for(var partition : partitions)
        !{var tiers = partition.tiers();}
        <tr>
          <th scope="row">${partition.partition()}</th>
          <td class="numeric">${number(partition.startOffset())}</td>
          <td class="numeric">${number(tiers.localStartOffset())}</td>
          <td class="numeric">${Long.valueOf(-1).equals(tiers.lastUploadedOffset()) ? "none" : number(tiers.lastUploadedOffset())}</td>
          <td class="numeric">${number(tiers.uploadLag())}</td>
          <td class="numeric">${bytes(tiers.remoteSizeBytes())}</td>
        </tr>
      @endfor
      </tbody>
    </table>
  </div>
</section>
<p class="muted">The upload lag includes the active segment, which is uploaded after it has rolled. Only a Castellan node with a replica knows the remote size.</p>
