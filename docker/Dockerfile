# syntax=docker/dockerfile:1
# Build from the checkout's root:  docker build --file docker/Dockerfile --tag quorate .
# The build compiles RocksDB, so it needs a C++ compiler and libclang; the image needs neither.

FROM node:20-bookworm-slim AS console
WORKDIR /console
COPY console .
RUN npm ci --ignore-scripts --omit=dev && node build.js

FROM rust:1.95-bookworm AS build
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends g++ libclang-dev \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /src
COPY . .
COPY --from=console /console/dist console/dist
# The caches make a second build short; the program is copied out of the one that is not kept.
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/build \
    CARGO_TARGET_DIR=/build cargo build --locked --release --package node --bin quorate \
    && install -D /build/release/quorate /out/quorate

FROM debian:bookworm-slim
RUN groupadd --gid 10001 quorate \
    && useradd --uid 10001 --gid 10001 --no-create-home --home-dir /var/lib/quorate --shell /usr/sbin/nologin quorate \
    && install --directory --owner=10001 --group=10001 --mode=0700 /var/lib/quorate
# For endpoints with TLS.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /out/quorate /usr/local/bin/quorate
USER 10001:10001
WORKDIR /var/lib/quorate
VOLUME /var/lib/quorate
# 7400 clients, 7401 other nodes, 7402 health and metrics
EXPOSE 7400 7401 7402
# The program handles SIGTERM itself and starts no others, so it can be the first process.
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s --retries=3 \
    CMD ["quorate", "cluster", "status", "--endpoint", "http://127.0.0.1:7400", "--timeout", "3s"]
ENTRYPOINT ["quorate"]
CMD ["server", "--config", "/etc/quorate/quorate.toml"]
