apiVersion: v1
kind: Pod
metadata:
  creationTimestamp: "2026-12-24T00:54:28Z"
  generation: 1
  name: worker
  namespace: default
  uid: 8caf2ccf-7190-4142-bbd8-6000a774c625
spec:
  automountServiceAccountToken: false
  containers:
  - command:
    - sh
    - -c
    - exec worker --port 8080 --verbose --with-a-line-that-is-longer-than-eighty-characters yes
    env:
    - name: DEBUG
      value: "true"
    - name: KEY
      valueFrom:
        configMapKeyRef:
          key: key
          name: settings
          optional: true
    image: registry.example.com/worker:2
    imagePullPolicy: IfNotPresent
    lifecycle:
      preStop:
        sleep:
          seconds: 5
    livenessProbe:
      failureThreshold: 3
      httpGet:
        path: /healthz
        port: http
        scheme: HTTP
      initialDelaySeconds: 5
      periodSeconds: 10
      successThreshold: 1
      timeoutSeconds: 1
    name: worker
    ports:
    - containerPort: 8080
      name: http
      protocol: TCP
    readinessProbe:
      failureThreshold: 3
      periodSeconds: 10
      successThreshold: 1
      tcpSocket:
        port: 8080
      timeoutSeconds: 1
    resources:
      limits:
        memory: 128Mi
      requests:
        cpu: 100m
        memory: 64Mi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
    startupProbe:
      exec:
        command:
        - cat
        - /ready
      failureThreshold: 3
      periodSeconds: 10
      successThreshold: 1
      timeoutSeconds: 1
    terminationMessagePath: /dev/termination-log
    terminationMessagePolicy: File
    volumeMounts:
    - mountPath: /cache
      name: cache
    - mountPath: /etc/settings
      name: settings
      readOnly: true
  dnsPolicy: ClusterFirst
  enableServiceLinks: true
  preemptionPolicy: PreemptLowerPriority
  priority: 0
  restartPolicy: Always
  schedulerName: default-scheduler
  securityContext:
    fsGroup: 2000
    runAsUser: 0
  serviceAccount: worker
  serviceAccountName: worker
  terminationGracePeriodSeconds: 30
  tolerations:
  - effect: NoExecute
    key: node.example.com/spot
    operator: Exists
    tolerationSeconds: 0
  - effect: NoExecute
    key: node.kubernetes.io/not-ready
    operator: Exists
    tolerationSeconds: 300
  - effect: NoExecute
    key: node.kubernetes.io/unreachable
    operator: Exists
    tolerationSeconds: 300
  volumes:
  - emptyDir: {}
    name: cache
  - emptyDir:
      medium: Memory
      sizeLimit: 1Gi
    name: scratch
  - configMap:
      defaultMode: 420
      name: settings
    name: settings
  - name: data
    persistentVolumeClaim:
      claimName: data
  - name: all
    projected:
      defaultMode: 420
      sources:
      - configMap:
          name: settings
      - serviceAccountToken:
          expirationSeconds: 3600
          path: token
status:
  phase: Pending
  qosClass: Burstable
