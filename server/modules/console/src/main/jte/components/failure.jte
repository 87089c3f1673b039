@import io.castellan.server.ops.OperationException
@param OperationException failure
<div class="alert error" role="alert">${failure.getMessage()}</div>
