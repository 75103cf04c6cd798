# sidecar, cluster, proxy, or embedded in the Pods of a chart that depends on this one. Fixed for the life of a release.
mode: sidecar
# REGISTRY/garboard:TAG. Required, except in a published chart.
image: ""
# Replaces RELEASE in the names of all objects, and may be a template. Fixed for the life of a release.
fullnameOverride: ""

# Members, from 1 to 7; in sidecar mode each has an API server. By default 3 for cluster, and otherwise 1.
replicas: null
# Members form, replace and restore themselves: docs/clustering.md. False leaves that to you, and fixes the size.
selfManaged: true
# DISCARDS LATER WRITES. Restores a backup, once for each id: {id: tuesday, to: "2026-12-17T12:00:00Z"}.
# Also takes timeline, and toRevision. Quote a revision with leading zeros, or Helm reads it as octal.
restore: {}
# CAN LOSE WRITES. Continues with one member's data after the quorum is lost, once for each id: {id: friday, member: RELEASE-1}.
continueFrom: {}
# CAN STOP THE CLUSTER. Upgrades although a member is down. Set it back afterwards.
forceRollout: false
# Settings of the hooks' Pods. The account is for the hook RELEASE-leave, and must exist before the release. If it is empty, the hook uses
# serviceAccountName, provided that Helm finds that account and does not create it, and otherwise the namespace's default.
hooks: {podAnnotations: {}, serviceAccountName: ""}

# docs/chart-reference.md lists the files in each Secret.
secrets:
  # Names of your own Secrets. An empty name means RELEASE-store and so on.
  store: ""
  peer: ""
  keys: ""
  apiserver: ""
  upstream: ""
  # Whether a hook creates the Secrets of those default names.
  create: true
  # A new value renews the hook's certificates and restarts the Pods.
  renewal: ""
  # Optional: a Secret to mount at /etc/garboard/credentials, for S3 or a key service.
  credentials: ""
  # Optional: a Secret whose sa.key signs service account tokens.
  serviceAccount: ""

# lmdb, sqlite or a plug-in's name. Empty keeps the volume's backend, and is lmdb on a new one.
backend: ""
backendOptions: {}
# Each {name, image} is an init container that copies its /plugin to /target with cp, or with its own `command`.
plugins: []

encryption:
  # By default true. Mode proxy has no default: proxies rewrite the Secrets in etcd, which its direct clients then cannot read.
  enabled: null
  # The encryption file, as in docs/encryption-reference.md. keyService defaults to the local key /etc/garboard/keys/kek.
  config:
    administrators: [admin]

# The backup file, as in docs/backup-restore.md; empty for no backups. keyService defaults to /etc/garboard/keys/backup.key.
# The hook makes no key that backups need: create those first, as in docs/kubernetes.md.
backup: {}
# With two replicas, the backup store decides which may go on alone: docs/witness.md. Other sizes ignore it.
witness: false

# Mode cluster: turns etcd's authentication on, before a Pod is ready. A client then needs a user named after its certificate.
# If that is still off, rootUsers are created with the role root. false does not turn it off again.
auth: {enabled: false, rootUsers: [admin, store]}

# For a keyService with kubernetesRole: mounts a token of serviceAccountName with this audience, such as vault.
vaultAudience: ""
# Makes a Pod ready before it has opened the keyring, for a key service that reaches this API server through a Service.
readyWithoutKeys: false

# A PodMonitor and a PrometheusRule, with the labels that your Prometheus selects, and a ConfigMap for Grafana's sidecar.
# The rules and the dashboard cover all releases, so enable them in one.
monitoring: {enabled: false, rules: false, dashboard: false, labels: {}}

# The web console, on 127.0.0.1:2378 in each Pod, with a token of that Pod: docs/monitoring.md. Not in mode proxy.
console: {enabled: false}

# In cluster mode, the Service RELEASE-client, which routes to the ready members.
clientService: {enabled: true, type: ClusterIP, annotations: {}}
# Admits only members to the peer ports. clients and monitoring list NetworkPolicy peers; empty admits everybody.
networkPolicy: {enabled: false, clients: [], monitoring: []}
# The cluster's DNS domain, such as cluster.local. Empty leaves host names to the Pod's search path. Certificates must have the same names.
clusterDomain: ""

# A second store in each Pod, on the same volume: LMDB with its own quota, neither encrypted nor backed up.
events:
  enabled: false
  extraArgs: []
  resources: {requests: {cpu: 100m}, limits: {memory: 512Mi}}

# An idle container in each Pod for garboard and etcdctl commands, with a memory limit of its own.
tools:
  enabled: false
  resources: {requests: {cpu: 1m, memory: 16Mi}, limits: {memory: 512Mi}}

# Each member's volume. Kubernetes rejects changes: resize the claims themselves.
storage: {size: 16Gi, className: ""}
# The heap is sized from the memory limit.
resources: {requests: {cpu: 250m}, limits: {memory: 1Gi}}

apiserver:
  # The hosted cluster's Service range. It must be of the Pods' family: for IPv6, such as fd00:96::/108.
  serviceRange: 10.96.0.0/16
  # More names and addresses for the API server's certificate.
  extraSANs: []
  # Mode embedded: whether your API server gets that certificate, a token key and a kubeconfig too.
  certificates: false
  # The rest is for mode sidecar.
  image: registry.k8s.io/kube-apiserver:v1.34.3
  extraArgs: []
  extraVolumeMounts: []
  resources: {requests: {cpu: 250m}, limits: {memory: 2Gi}}

# Settings for proxy mode.
proxy:
  upstream: []
  replicas: 2

# Added to Garboard's container.
extraArgs: []
extraEnv: []
extraVolumeMounts: []

# Added to the Pod. A KMS plugin is an init container with restartPolicy: Always.
extraInitContainers: []
extraVolumes: []
imagePullSecrets: []
serviceAccountName: ""
# Whether the chart creates the account in serviceAccountName, by default named RELEASE.
serviceAccount: {create: false, annotations: {}}
priorityClassName: ""
nodeSelector: {}
tolerations: []
# Replaces the default, which requires a node for each member and prefers one for each proxy.
affinity: {}
# Without a labelSelector, each applies to this release's Pods.
topologySpreadConstraints: []
podLabels: {}
podAnnotations: {}
# Replace the defaults, which meet the restricted Pod Security Standard with user and group 65532.
podSecurityContext: {}
securityContext: {}
