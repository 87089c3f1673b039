@import java.util.List
@import io.castellan.server.console.schemas.LineDiff
@param List<LineDiff.Line> lines
@if(lines.isEmpty())
  <p class="muted">The texts are the same.</p>
@else
  <div class="diff mono" tabindex="0">
    @for(var line : lines)
      @if(line.change() == LineDiff.Change.ADDED)
        <ins>${line.text()}</ins>
      @elseif(line.change() == LineDiff.Change.REMOVED)
        <del>${line.text()}</del>
      @else
        <div class="${line.change() == LineDiff.Change.OMITTED ? "omitted" : null}">${line.text()}</div>
      @endif
    @endfor
  </div>
@endif
