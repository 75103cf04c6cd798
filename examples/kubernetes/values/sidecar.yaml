# An API server on a plug-in backend, with a second store for events.
backend: rocksdb
plugins:
  - {name: rocksdb, image: registry.example.com/backend-rocksdb:TAG}
events: {enabled: true}
