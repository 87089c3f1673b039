@import io.castellan.server.ops.client.PartitionHealth
@param PartitionHealth health
@if(health == PartitionHealth.HEALTHY)
  <span class="badge ok">In sync</span>
@elseif(health == PartitionHealth.UNDER_REPLICATED)
  <span class="badge warning">Under-replicated</span>
@else
  <span class="badge error">No leader</span>
@endif
