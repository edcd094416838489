# The same image as the one that tools/package writes, which takes its settings from the last stage of this file.
FROM debian:12 AS build
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
WORKDIR /src
COPY . .
RUN tools/package && mkdir /image && tar -xpf build/release/packaging/layer.tar -C /image

FROM scratch
COPY --from=build /image /
ENV PATH=/usr/local/bin:/usr/bin:/bin
ENV HOME=/home/weir
ENV WEIR_SECRETS_DIR=/etc/kafka/secrets
USER 1000:1000
WORKDIR /home/weir
EXPOSE 9092 8080
VOLUME ["/var/lib/kafka/data"]
CMD ["/etc/kafka/docker/run"]
