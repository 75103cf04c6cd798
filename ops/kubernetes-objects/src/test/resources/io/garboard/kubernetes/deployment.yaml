apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    example.com/note: |
      first line
      second line
  creationTimestamp: "2026-12-24T00:53:58Z"
  generation: 1
  labels:
    app: web
    enabled: "no"
  name: web
  namespace: default
  uid: dc960173-a255-4488-875a-bcf628c077b9
spec:
  progressDeadlineSeconds: 600
  replicas: 0
  revisionHistoryLimit: 10
  selector:
    matchLabels:
      app: web
  strategy:
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      labels:
        app: web
    spec:
      containers:
      - envFrom:
        - configMapRef:
            name: settings
        image: registry.example.com/web:1.27
        imagePullPolicy: IfNotPresent
        name: web
        ports:
        - containerPort: 8080
          name: http
          protocol: TCP
        resources: {}
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
      dnsPolicy: ClusterFirst
      restartPolicy: Always
      schedulerName: default-scheduler
      securityContext: {}
      terminationGracePeriodSeconds: 30
status:
  replicas: 0
