# Plans castellan-resize's work on one StatefulSet for an $event. The input is Kubernetes' responses for it and for its claims. $wanted has
# its name, replicas, selector, class, classValue and claims in the new revision. The output is one step on each line:
#
#   refuse MESSAGE
#   grow CLAIM SIZE VALUE   The value was raised, so the claim must grow.
#   try CLAIM SIZE VALUE    The claim is not bound yet, or has been too small before. That must not block the release.
#   replace STATEFUL_SET

def bytes:
  capture("^(?<number>[0-9.]+([eE][-+]?[0-9]+)?)(?<prefix>[mkKMGTPE]?)(?<binary>i?)$")
  | (.number | tonumber) * pow(if .binary == "i" then 1024 else 1000 end; {m: -1, k: 1, K: 1, M: 2, G: 3, T: 4, P: 5, E: 6}[.prefix] // 0)
  | round;

def request: .spec.resources.requests.storage;

(map(select(.kind == "Status" and .code != 404) | error(.message))) as $_
| .[0] as $set
| ($set.spec.volumeClaimTemplates // [] | map(
    $wanted.claims[.metadata.name] + {name: .metadata.name, installed: request, class: (.spec.storageClassName // "")}
    | .growth = (.size // .installed | bytes) - (.installed | bytes)
  )) as $templates

# Kubernetes refuses these changes only as long as the StatefulSet exists.
| if $set.spec and ($set.spec.selector.matchLabels != $wanted.selector or ($templates | map(.name) | sort) != ($wanted.claims | keys)) then
    ["refuse", "\($wanted.name) was installed with another replicaCount, kraft.enabled, kraft.dedicatedControllers or persistence.enabled. Restore the value"]
  else
    # A rollback restores the templates, and leaves the claims as they are.
    ($templates[] | select($event == "upgrade")
      | (select(.growth < 0) | "\(.value) is \(.size), but \($wanted.name) has \(.installed), and a volume cannot shrink. Set at least \(.installed)"),
        (select(.class != $wanted.class) | "\($wanted.classValue) is \"\($wanted.class)\", but \($wanted.name) has \"\(.class)\", and a volume cannot change its class. Restore the value")
      | ["refuse", .]),

    (.[] | select(.kind == "PersistentVolumeClaim")
      | (.metadata.name | split("-") | first) as $volume
      | $wanted.claims[$volume] as {$size, $value}
      | select(all(request, .status.capacity.storage // empty; bytes < ($size | bytes)))
      | [if .status.phase == "Bound" and any($templates[]; .name == $volume and .growth > 0) then "grow" else "try" end, .metadata.name, $size, $value]),

    (select(any($templates[]; .growth != 0 or .class != $wanted.class)) | ["replace", $wanted.name])
  end
| @tsv
