apiVersion: v1
kind: Service
metadata:
  creationTimestamp: "2026-12-24T00:53:58Z"
  name: web
  namespace: default
  uid: cc963523-af09-497c-aa30-a54a2d233cb0
spec:
  clusterIP: 10.0.0.10
  clusterIPs:
  - 10.0.0.10
  internalTrafficPolicy: Cluster
  ipFamilies:
  - IPv4
  ipFamilyPolicy: SingleStack
  ports:
  - name: http
    port: 80
    protocol: TCP
    targetPort: http
  - name: metrics
    port: 9090
    protocol: TCP
    targetPort: 9091
  selector:
    app: web
  sessionAffinity: None
  type: ClusterIP
status:
  loadBalancer: {}
