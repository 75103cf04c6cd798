# NOT RUN on EKS. Three members in three zones, with backups to S3 through an IAM role (IRSA).
# Needs the EBS CSI driver, a StorageClass named gp3, and a role that trusts system:serviceaccount:NAMESPACE:RELEASE.
# Create the keys for backups first, as in docs/kubernetes.md.
mode: cluster
storage: {className: gp3}
# On a network volume, lists are fast only if the data fits into memory: docs/performance.md.
resources: {limits: {memory: 4Gi}}
serviceAccount:
  create: true
  annotations: {eks.amazonaws.com/role-arn: "arn:aws:iam::111122223333:role/garboard-backups"}
backup:
  store: {type: s3, bucket: backups, prefix: prod, region: eu-west-1}
tools: {enabled: true}
topologySpreadConstraints: [{maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule}]
