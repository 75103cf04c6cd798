# What .ci/run and .ci/release expect to find; .ci/tools installs the rest. Debian 12 has neither JDK 25 nor Maven 3.10.
FROM buildpack-deps:bookworm
COPY --from=eclipse-temurin:25-jdk /opt/java/openjdk /usr/lib/jvm/temurin-25
COPY --from=maven:3.10 /usr/share/maven /opt/maven
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/micromamba
RUN apt-get update -q && apt-get install -y -q --no-install-recommends \
    debian-archive-keyring jq libfaketime qemu-user skopeo unzip
# The mounted checkout belongs to the host's user.
RUN git config --system safe.directory '*'
ENV LANG=C.UTF-8 JAVA_HOME=/usr/lib/jvm/temurin-25 PATH=/usr/lib/jvm/temurin-25/bin:/opt/maven/bin:$PATH
WORKDIR /garboard
