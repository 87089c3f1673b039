<%-- The members of a group and their assignments. --%>
@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.web.ListPage
@import io.castellan.server.ops.groups.GroupMember
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ListPage<GroupMember> members
<section class="card">
  <div class="toolbar"><h2>Members</h2></div>
  @if(members.total() == 0)
    <div class="empty"><p>The group has no members. Consumers that assign partitions to themselves do not join it.</p></div>
  @else
    <div class="table-scroll" tabindex="0">
      <table>
        <thead>
        <tr><th scope="col">Member id</th><th scope="col">Client id</th><th scope="col">Host</th><th scope="col">Instance id</th><th scope="col">Assignment</th></tr>
        </thead>
        <tbody>
        @for(var member : members.items())
          <tr>
            <th scope="row" class="mono wrap">${member.memberId()}</th>
            <td class="wrap">${member.clientId() == null ? "–" : member.clientId()}</td>
            <td>${member.host() == null ? "–" : member.host()}</td>
            <td class="wrap">${member.instanceId() == null ? "–" : member.instanceId()}</td>
            <td class="wrap">
              @for(String line : member.assignmentLines())<div>${line}</div>@endfor
              @if(!member.tasks().isEmpty() || member.assignment().isEmpty())<div>${list(member.tasks())}</div>@endif
            </td>
          </tr>
        @endfor
        </tbody>
      </table>
    </div>
    @template.components.pager(page = page, list = members, parameter = "memberPage", label = "Pages of members")
  @endif
</section>
