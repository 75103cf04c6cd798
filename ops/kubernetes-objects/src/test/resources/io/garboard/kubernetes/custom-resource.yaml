apiVersion: example.com/v1
kind: Backup
metadata:
  creationTimestamp: "2026-12-24T00:54:02Z"
  generation: 1
  name: nightly
  namespace: default
  uid: 997ead53-4d4d-4f52-a6a9-8f5cf4e0f336
spec:
  empty: {}
  enabled: false
  keep: 7
  none: null
  "on": "yes"
  ratio: 0.5
  schedule: 0 3 * * *
  targets:
  - a
  - b: []
