# sidecar, cluster or proxy. Fixed for the life of a release.
mode: sidecar
# Required: REGISTRY/garboard:TAG.
image: ""

# Members, from 1 to 7; in sidecar mode each has an API server. By default 1 for sidecar, and 3 for cluster.
replicas: null
# Members form, replace and restore themselves: docs/self-managed.md. False leaves that to you, and fixes the size.
selfManaged: true
# Goes back in time, once for each id: {id: tuesday, to: "2026-12-17T12:00:00Z"}. Also takes toRevision and timeline.
restore: {}
# Continues with one member's data after the quorum is lost, once for each id: {id: friday, member: RELEASE-1}.
continueFrom: {}

# Names of your own Secrets; docs/kubernetes.md lists their files. An empty name means RELEASE-store and so on, which a hook
# creates if they are missing, unless create is false.
secrets: {create: true, store: "", peer: "", keys: "", apiserver: "", upstream: ""}

# lmdb, sqlite or a plug-in's name. Empty keeps the volume's backend, and is lmdb on a new one.
backend: ""
backendOptions: {}
# Each {name, image} is an init container that copies its /plugin to /target with cp, or with its own `command`.
plugins: []

encryption:
  enabled: true
  # The file of docs/encryption.md. keyService defaults to the local key /etc/garboard/keys/kek.
  config:
    administrators: [admin]

# The file of docs/backup-restore.md; empty for no backups. keyService defaults to /etc/garboard/keys/backup.key.
backup: {}

# A PodMonitor and a PrometheusRule, with the labels that your Prometheus selects, and a ConfigMap for Grafana's sidecar.
# The rules and the dashboard cover all releases, so enable them in one.
monitoring: {enabled: false, rules: false, dashboard: false, labels: {}}

# Mode cluster: RELEASE-client, which leads to the ready members.
clientService: {enabled: true, type: ClusterIP, annotations: {}}
# Admits only members to the peer ports. clients and monitoring list NetworkPolicy peers; empty admits everybody.
networkPolicy: {enabled: false, clients: [], monitoring: []}
# Such as cluster.local. Empty leaves host names to the Pod's search path. Certificates must have the same names.
clusterDomain: ""

# A second store in each Pod, on the same volume: LMDB with its own quota, neither encrypted nor backed up.
events:
  enabled: false
  extraArgs: []
  resources: {requests: {cpu: 100m}, limits: {memory: 512Mi}}

# For each member. Kubernetes rejects changes: resize the claims themselves.
storage: {size: 16Gi, className: ""}
# The heap is sized from the memory limit.
resources: {requests: {cpu: 250m}, limits: {memory: 1Gi}}

# Mode sidecar.
apiserver:
  image: registry.k8s.io/kube-apiserver:v1.34.3
  extraArgs: []
  extraVolumeMounts: []
  resources: {requests: {cpu: 250m}, limits: {memory: 2Gi}}

# Mode proxy.
proxy:
  upstream: []
  replicas: 2

# Added to Garboard's container.
extraArgs: []
extraEnv: []
extraVolumeMounts: []

# For the Pod. A KMS plugin is an init container with restartPolicy: Always.
extraInitContainers: []
extraVolumes: []
imagePullSecrets: []
serviceAccountName: ""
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
