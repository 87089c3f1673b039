# The Castellan image. Build it from the root of the repository:
#   docker build -f config/docker/Dockerfile -t castellan:0.6.0 .
# With --target slim, it lacks Apache's client tools and the parts of Java that Castellan does not use.
# With --target rabbitmq, it runs rabbitmq-server and replaces rabbitmq:management.
# With --target zookeeper, it replaces the official ZooKeeper image.
# With --target strimzi, it has the user of Strimzi's Kafka image.

# A Debian or Ubuntu image. Java is installed unless it already has it.
ARG BASE_IMAGE=docker.io/library/debian:trixie-slim
# An image with JDK 25 and Maven 3.10.
ARG BUILD_IMAGE=docker.io/library/maven:3.10-eclipse-temurin-25
# With PREBUILT=true, the release archive in server/target is used instead of building one, and BUILD_IMAGE is not needed.
ARG PREBUILT=false

FROM ${BUILD_IMAGE} AS prebuilt-false
FROM ${BASE_IMAGE} AS prebuilt-true

FROM prebuilt-${PREBUILT} AS build
ARG PREBUILT
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/root/.m2/repository --mount=type=secret,id=maven-settings,target=/root/.m2/settings.xml \
    [ "$PREBUILT" = true ] || { rm -rf server/target && mvn -B -ntp -DskipTests -pl server -am package; }
RUN mkdir /archive && tar -xzf server/target/castellan-*.tar.gz -C /archive --strip-components=1 --no-same-owner

FROM ${BASE_IMAGE} AS system
COPY config/docker/steps /usr/src/castellan
# The health checks of existing compose files call nc, curl and wget, and their HOSTNAME_COMMAND calls route or ifconfig.
# The Helm chart's start script calls openssl, and its hooks call curl and jq.
RUN sh /usr/src/castellan/add-packages.sh ca-certificates curl jq net-tools netcat-openbsd openssl tini wget
LABEL org.opencontainers.image.title="Castellan" \
      org.opencontainers.image.description="One server for the protocols of Apache ZooKeeper, Apache Kafka and RabbitMQ"
ENV CASTELLAN_DATA_DIR=/var/lib/castellan LANG=C.UTF-8
# Not "ready": Swarm replaces unhealthy containers, and all brokers are unready while their quorum is away.
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s CMD ["castellan-health", "started"]
# tini forwards SIGTERM from the first moment on; a shell or a starting JVM would ignore it as process 1.
ENTRYPOINT ["tini", "--", "castellan-entrypoint"]

FROM system AS runtime
RUN sh /usr/src/castellan/link-runtime.sh /runtime

FROM system AS slim
COPY --from=runtime /runtime /usr/local
COPY --from=build /archive /opt/castellan
# This creates the class data archive, which is only valid for this Java and these paths.
RUN /opt/castellan/bin/castellan version
COPY config/docker/bin config/docker/install.sh /opt/castellan/docker/
RUN touch /opt/castellan/docker/slim && chmod -R a+rX /opt/castellan/docker && bash /opt/castellan/docker/install.sh
USER 1000:1000
WORKDIR /var/lib/castellan
VOLUME /var/lib/castellan
EXPOSE 2181 9092

FROM system AS installed
RUN command -v java || sh /usr/src/castellan/add-packages.sh openjdk-25-jre-headless
COPY --from=build /archive /opt/castellan
RUN /opt/castellan/bin/castellan version
RUN --mount=type=secret,id=maven-settings,target=/root/.m2/settings.xml \
    sh /usr/src/castellan/add-tools.sh
COPY config/docker/bin config/docker/install.sh /opt/castellan/docker/
RUN chmod -R a+rX /opt/castellan/docker && bash /opt/castellan/docker/install.sh

# Like RabbitMQ's image, this one starts as root to take over its volume. The server itself runs as user 1000.
FROM installed AS rabbitmq
VOLUME /var/lib/rabbitmq
EXPOSE 5671 5672 15671 15672 15692 25672
CMD ["rabbitmq-server"]

# Manifests for the official image use these variables in their commands. This target starts as root too.
FROM installed AS zookeeper
ENV ZOO_CONF_DIR=/conf ZOO_DATA_DIR=/data ZOO_DATA_LOG_DIR=/datalog ZOO_LOG_DIR=/logs
WORKDIR /opt/zookeeper
VOLUME /data
EXPOSE 2181 2888 3888 8080
CMD ["zkServer.sh", "start-foreground"]

# On a volume that ignores fsGroup, only this user can write the files that Strimzi's image has left.
FROM installed AS strimzi
USER 1001:0
WORKDIR /opt/kafka

FROM installed
# Numeric, so that Kubernetes can verify runAsNonRoot.
USER 1000:1000
WORKDIR /var/lib/castellan
VOLUME /var/lib/castellan
EXPOSE 2181 9092
