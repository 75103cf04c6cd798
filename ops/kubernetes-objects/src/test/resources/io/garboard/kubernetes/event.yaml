apiVersion: v1
count: 1
firstTimestamp: "2026-01-02T03:04:05Z"
involvedObject:
  apiVersion: v1
  kind: Pod
  name: worker
  namespace: default
kind: Event
lastTimestamp: "2026-01-02T03:04:05Z"
message: Successfully assigned default/worker to node-1
metadata:
  creationTimestamp: "2026-12-24T00:53:58Z"
  name: worker.17
  namespace: default
  uid: 8e0a9c3e-bf39-4e72-8415-08eb97916670
reason: Scheduled
source:
  component: default-scheduler
type: Normal
