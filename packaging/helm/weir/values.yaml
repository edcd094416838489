# docs/start/kubernetes.md explains these values.

image:
  repository: weir
  tag: ""  # empty: the chart's appVersion
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The number of pods. Each is a broker, and its ordinal is its node id.
replicas: 3
# The ids of the nodes that `weir node drain` has emptied. Only those can be removed by lowering `replicas`.
drained: []

# These cannot change after the installation.
nameOverride: ""  # replaces the word `weir` that is added to the release's name
fullnameOverride: ""  # replaces the whole name
controllers: auto  # how many of the first pods are controllers: 1, 3 or 5; auto: 3, or 1 with fewer than three pods
clusterId: ""  # from `weir uuid`; empty: derived from the namespace and the release's name
storage:
  size: 20Gi
  className: ""  # empty: the default class

# Lines of server.properties, such as `num.partitions: 6`. A change restarts the pods one at a time.
settings: {}
# Texts by file name, which appear in /etc/weir/files. A change restarts nothing.
files: {}

tls:
  secretName: ""  # with tls.crt, tls.key and ca.crt; turns on TLS for all ports
auth:
  secretName: ""  # with admin-password and node-password; turns on logins and ACLs
  allowAnonymous: false  # without logins, lets `external` and `ingress` open the cluster to whoever reaches them
secretFiles:
  secretName: ""  # its keys become the secret files of jobs and receivers

http:
  tokenSecretName: ""  # with the key `token`, which becomes weir.http.token
  url: ""  # where browsers reach the dashboard, such as https://ops.example.com/weir
ingress:
  enabled: false  # for the host and path of http.url
  className: ""
  tlsSecretName: ""
  annotations: {}

# For Kafka clients outside Kubernetes: a service for each pod.
external:
  addresses: []  # HOST:PORT for each pod, in order
  type: LoadBalancer  # or NodePort or ClusterIP
  annotations: {}  # {host} stands for the pod's HOST
  loadBalancerSourceRanges: []

# Whether it is `preferred` or `required` that the pods are spread evenly over zones, and are on different machines.
spread:
  zones: preferred
  machines: preferred
rack:
  # Empty: broker.rack is the zone that Kubernetes 1.35 and later give to the pod.
  # Otherwise it is this label of the machine, such as topology.kubernetes.io/zone. The chart then adds a ClusterRole.
  nodeLabel: ""

resources:
  requests: {cpu: 250m, memory: 1Gi}
  # A node keeps within this limit by itself: it is the default of weir.memory.bytes.
  limits: {memory: 4Gi}

updateStrategy: RollingUpdate  # with OnDelete, a pod changes only when you delete it
minReadySeconds: 30  # lets the old address of a pod expire in DNS caches before the next pod stops
startupSeconds: 3600  # how long a node may take to recover its logs
terminationGracePeriodSeconds: 120
clusterDomain: cluster.local

serviceAccount:
  create: false
  name: ""  # empty: the name of the other objects, or the default account if none is created
  annotations: {}
  automount: false  # the node itself needs no token

# Passed to the pods as they are.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
extraArgs: []  # for `weir server`, such as --safe-mode
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
