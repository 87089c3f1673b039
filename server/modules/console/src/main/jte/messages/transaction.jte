<%-- Marks a record that a read_committed consumer does not receive. --%>
@import io.castellan.server.ops.records.TransactionStatus
@param TransactionStatus status
@if(status == TransactionStatus.ABORTED)
  <span class="badge error">Aborted</span>
@elseif(status == TransactionStatus.UNDECIDED)
  <span class="badge warning" title="The outcome is not known until all earlier transactions have ended">Undecided</span>
@endif
