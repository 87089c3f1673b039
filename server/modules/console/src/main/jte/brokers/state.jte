@import io.castellan.server.console.brokers.BrokerList
@import io.castellan.server.ops.brokers.BrokerLogDirectory
@param BrokerList.BrokerSummary broker
@if(!broker.live())
  <span class="badge error">Down</span>
@elseif(broker.logDirs().stream().anyMatch(BrokerLogDirectory::offline))
  <span class="badge error">Log directory offline</span>
@else
  <span class="badge ok">Up</span>
@endif
@if(broker.controller())<span class="badge accent">Controller</span>@endif
