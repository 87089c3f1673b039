# shellcheck shell=bash
# Steps that pages of the guide take for granted, or give in words. A page calls them in its comments. N is the machine's number.

properties=/etc/castellan/server.properties

# Stands in for systemd, which a machine of the test does not have.
systemctl() {
  local files=()
  [ ! -e $properties ] || files+=(--server-properties "$properties")
  [ ! -e /etc/castellan/zoo.cfg ] || files+=(--zoo-cfg /etc/castellan/zoo.cfg)
  [ "$2" = castellan ] && /opt/castellan/bin/castellan "$1" "${files[@]}"
}

# Gives a copy of the first machine's file this machine's id and name.
own_id() {
  sed -i -E "s/^(node|broker)\.id=1/\1.id=$N/; /listeners=/s/kafka1/kafka$N/g" $properties
}

# kraft_node [SED_SCRIPT]: starts a node of the cluster in kafka-cluster.md, with these changes to its file.
kraft_node() {
  sed -n '/^ *process\.roles=/,/^ *min\.insync/s/^ *//p' docs/guide/kafka-cluster.md >$properties
  own_id
  sed -i "${1:-}" $properties
  castellan profile create prod --bootstrap-server kafka1.example.org:9092,kafka2.example.org:9092,kafka3.example.org:9092
  export CASTELLAN_PROFILE=prod
  systemctl start castellan
}

# zookeeper_files [LINE...]: writes the files of a member of the ensemble in zookeeper.md, with these further lines.
zookeeper_files() {
  { cat config/zoo-ensemble.cfg && printf '%s\n' "$@"; } >/etc/castellan/zoo.cfg
  mkdir -p /var/lib/zookeeper
  echo "$N" >/var/lib/zookeeper/myid
}

# single_node [LINE...]: starts the KRaft sample in /var/lib/kafka, with these further lines, and fills the topic orders.
single_node() {
  { sed 's|^log.dirs=.*|log.dirs=/var/lib/kafka|' config/server-kraft.properties && printf '%s\n' "$@"; } >$properties
  systemctl start castellan
  castellan topic create orders -p 2
  seq 6000 | castellan produce orders -p 0
}
