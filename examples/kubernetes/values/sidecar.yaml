# Three API servers, each beside a member on a plug-in backend, with a second store for events.
replicas: 3
backend: rocksdb
plugins:
  - {name: rocksdb, image: registry.example.com/backend-rocksdb:TAG}
events: {enabled: true}
