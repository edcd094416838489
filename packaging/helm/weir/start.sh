#!/bin/bash
# Adds the settings that differ between the pods, and runs the node. Arguments go to `weir server`.
# This text becomes the container's command, in which the kubelet would expand a variable's name in parentheses.
set -euo pipefail
umask 007
pod=/etc/weir/pod
volume=/var/lib/kafka/data

fail() {
  echo "weir: $*" >&2
  exit 1
}

password() {
  local text
  text=$(sed '1s/^\xef\xbb\xbf//; s/\r$//' "/etc/weir/auth/$1")
  [[ -n $text && $text != *[\"\\,[:space:]]* ]] || fail "$1 in the secret is empty, or has a blank, comma, double quote or backslash; choose another"
  printf %s "$text"
}

if [ -d /etc/weir/auth ]; then password node-password >$pod/node-password; fi

printf %s "$CLIENT_PROPERTIES" >$pod/client.properties

controllers=$(grep '^controller\.quorum\.voters=' <<<"$SERVER_PROPERTIES" | grep -o @ | wc -l)
# Other voters could form a majority that lacks the metadata. This also holds where Helm cannot look at the volumes.
[ -s $volume/controllers ] || echo "$controllers" >$volume/controllers
[ "$(<$volume/controllers)" = "$controllers" ] || fail "this volume belongs to a cluster with controllers=$(<$volume/controllers); install the chart with that value"

id=${POD_NAME##*-}
host=$POD_NAME.$NODES_DOMAIN
roles=broker
listeners=CLIENT://:9092,PEER://:9095
advertised=CLIENT://$host:9092,PEER://$host:9095
if [ -n "${EXTERNAL_ADDRESSES:-}" ]; then
  read -ra addresses <<<"$EXTERNAL_ADDRESSES"
  [ -n "${addresses[id]:-}" ] || fail "external.addresses has no address for pod $id; add one"
  listeners+=,EXTERNAL://:9094
  advertised+=,EXTERNAL://${addresses[id]}
fi
if ((id < controllers)); then
  roles+=,controller
  listeners+=,CONTROLLER://:9093
  advertised+=,CONTROLLER://$host:9093
fi
interfaces=0.0.0.0
if [[ ${POD_IP:-} == *:* ]]; then interfaces='[::]'; fi

if [ -e $pod/zone ]; then ZONE=$(<$pod/zone); fi
[ -n "${ZONE:-}" ] || echo "weir: this node has no rack, because its pod has no zone. If the machines have zones, set rack.nodeLabel=topology.kubernetes.io/zone" >&2

cat >$pod/server.properties <<END
$SERVER_PROPERTIES
node.id=$id
process.roles=$roles
listeners=$listeners
advertised.listeners=$advertised
weir.http.listeners=$HTTP_SCHEME://$interfaces:8080
log.dirs=$volume/log
${ZONE:+broker.rack=$ZONE}
END

mkdir -p $volume/sinks
if [ -d /etc/weir/auth ] && ! [ -e $volume/log/meta.properties ]; then
  admin="[name=admin,password=$(password admin-password)]"
  weir format -c $pod/server.properties --cluster-id="$CLUSTER_ID" --add-scram "SCRAM-SHA-256=$admin" --add-scram "SCRAM-SHA-512=$admin"
fi
exec weir server $pod/server.properties --container --auto-format --cluster-id="$CLUSTER_ID" "$@"
