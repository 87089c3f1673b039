# Tells castellan-rollout where the pod $name stands at the time $now. The input is Kubernetes' responses for the StatefulSet, its lock
# and its pods, of which the first $voters vote. The output is shell assignments, or nothing if a response is an error.

def ordinal: split("-") | last | tonumber;

def pod($revision):
  (.status.conditions // [] | INDEX(.type)) as {Ready: $condition, ContainersReady: $containers}
  | .metadata
  | {
      name, uid,
      id: "\(.name)/\(.uid)",
      owned: has("ownerReferences"),
      updated: ($revision == null or .labels["controller-revision-hash"] == $revision),
      ready: ($condition.status == "True"),
      # Only the kubelet sets this, so the death of a node does not.
      failing: ($containers.status == "False"),
      since: ($condition.lastTransitionTime // .creationTimestamp | fromdate),
      created: (.creationTimestamp | fromdate),
      grace: .deletionGracePeriodSeconds,
      # The timestamp is the end of the grace period.
      deleted: (if .deletionTimestamp then (.deletionTimestamp | fromdate) - .deletionGracePeriodSeconds else null end)
    };

# Selects the peers that a rollout cannot reach, because it is waiting for them.
def stranded($self):
  # A revision that may be bad is not spread.
  if any(.updated and (.ready | not)) then []
  elif $self.deleted then map(select(.since <= $now - 20))
  elif $self.updated and all(.ready | not) then map(select(.since <= $self.created))
  else []
  end
  | map(select(.ready or .updated or .deleted | not));

# What the ready peers may need $self for, although it is not ready. Of broken pods that wait for each other, the first name goes first.
def needed_for($self; $replicas):
  map(select(.ready or (.failing and .deleted and .deleted <= $now - 30 and .name > $self.name))) as $staying
  | if all(.ready | not) or ($staying | length) + 1 == $replicas then "nothing"
    elif $voters > 1 and ($name | ordinal) < $voters and ($staying | map(select(.name | ordinal < $voters)) | length) * 2 < $voters then "quorum"
    else "replicas"
    end;

.[0] as $set
| .[1] as $lock
| (last.kind == "StatefulSet") as $recreated
# Deleted in the foreground, as by Argo CD, a StatefulSet remains until its pods are gone.
| ($set.metadata.deletionTimestamp and any($set.metadata.finalizers[]?; . == "foregroundDeletion")) as $deleted
| if $deleted or ($set.spec and ($name | ordinal) >= $set.spec.replicas) then "removed=true" else
    select(all(.kind != "Status" or .code == 404))
    | map(select(.kind == "Pod") | pod($set.status.updateRevision? // null)) # The status of an error is a string.
    | (map(select(.name == $name)) | first) as $self
    | map(select(.name != $name))
    # A StatefulSet that was deleted without its pods is about to be created again.
    | select($set.spec or ($self.owned == false or $recreated | not))
    | ($set.spec.updateStrategy | if .type == "RollingUpdate" then .rollingUpdate.partition // 0 else infinite end) as $partition

    # The container stops although its pod is not being deleted, as after a failed liveness probe, or the pod was deleted by force.
    | @sh "unplanned=\($self.deleted == null) uid=\($self.uid) grace=\($self.grace // 0)",
      @sh "removed=\($set.spec == null)",
      @sh "peers_ready=\(all(.ready)) needed_for=\(needed_for($self; $set.spec.replicas))",
      # While this pod serves, the others may be voting, so they are replaced one by one.
      @sh "repairs=(\(stranded($self) | map(select(.name | ordinal >= $partition) | .id) | if $self.ready then .[:1] else . end))",
      # The lock is free once its holder is gone.
      @sh "holder=\(map(select(.id == $lock.data.pod) | .name) | first // "") held_since=\($lock.data.time | tonumber? // 0 | floor)",
      @sh "lock_version=\($lock.metadata.resourceVersion // "")"
  end
