# sidecar, cluster or proxy. Fixed for the life of a release.
mode: sidecar
# Required: REGISTRY/garboard:TAG.
image: ""

# Names of existing Secrets, by default RELEASE-store and so on. docs/kubernetes.md lists their files.
secrets: {store: "", peer: "", keys: "", apiserver: "", upstream: ""}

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

# A PodMonitor for the Prometheus Operator, with the labels that your Prometheus selects.
monitoring: {enabled: false, labels: {}}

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
