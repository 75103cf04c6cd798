apiVersion: coordination.k8s.io/v1
kind: Lease
metadata:
  creationTimestamp: "2026-12-24T00:53:58Z"
  name: scheduler
  namespace: default
  uid: 94464538-ba08-4ad3-958c-2bade71ce16d
spec:
  acquireTime: "2026-01-02T03:04:05.000006Z"
  holderIdentity: node-1
  leaseDurationSeconds: 15
  leaseTransitions: 0
  renewTime: "2026-01-02T03:04:15.120000Z"
