version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /examples/backend-memory, /examples/backend-rocksdb]
    schedule: {interval: weekly}
    groups:
      # The build fails unless their shared dependencies converge.
      network:
        patterns: ["io.netty:*", "io.grpc:*", "com.linecorp.armeria:*", "com.fasterxml.jackson*"]
    ignore:
      - dependency-name: "io.garboard:*"
      # The released API and the kit are built on these major versions.
      - {dependency-name: "com.google.protobuf:*", update-types: ["version-update:semver-major"]}
      - {dependency-name: "org.junit*", update-types: ["version-update:semver-major"]}
      # Later versions do not run on JDK 17.
      - dependency-name: "com.google.errorprone:error_prone_core"
      - dependency-name: "com.uber.nullaway:nullaway"
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
