@import io.castellan.server.console.connect.ConnectorDetails
@param String subject
@param ConnectorDetails.Status status
@if(status.trace() != null)
  <div class="alert error">
    <strong>${subject} failed.</strong> ${status.cause()}
    <details><summary>Stack trace</summary><pre>${status.trace()}</pre></details>
  </div>
@endif
