apiVersion: v1
binaryData:
  logo: AAEC/w==
data:
  colon: 'a: b'
  day: "2026-01-02"
  feature: "on"
  json: '{"a": 1}'
  key: ""
  mode: "0644"
  port: "8080"
  ratio: "1e3"
  star: '*'
  text: |
    a
      b
  time: "12:30"
  umlaut: Größe
  version: "1.10"
kind: ConfigMap
metadata:
  creationTimestamp: "2026-12-24T00:53:58Z"
  name: settings
  namespace: default
  uid: e7451237-9a38-4e02-a372-9042251d1f9e
