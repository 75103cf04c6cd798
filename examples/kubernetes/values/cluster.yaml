# Three members on SQLite, with backups, monitoring and a second store for events.
mode: cluster
backend: sqlite
backendOptions: {max-size-bytes: 8589934592}
backup:
  store: {type: s3, bucket: backups, prefix: prod, region: eu-west-1, credentialsFile: /etc/garboard/keys/s3-credentials}
monitoring: {enabled: true, rules: true, dashboard: true}
networkPolicy:
  enabled: true
  clients: [{podSelector: {matchLabels: {component: kube-apiserver}}}]
topologySpreadConstraints: [{maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway}]
podLabels: {tier: control-plane}
podAnnotations: {example.com/owner: platform}
events: {enabled: true}
