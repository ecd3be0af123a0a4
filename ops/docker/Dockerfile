# A node of Precinto on Debian 12. Build it from the root of the repository:
#   docker build --file ops/docker/Dockerfile --build-arg PRECINTO_COMMIT="$(git rev-parse --short HEAD)" --tag precinto .
# Run it with the network directory (precinto network init) as a volume owned by user 10001:
#   docker run --volume /srv/precinto:/network --publish 7701:7701 precinto /network/nodes/1
FROM rust:1.100-slim-bookworm AS build
# scripts/env.sh is for bash.
SHELL ["/bin/bash", "-euo", "pipefail", "-c"]
WORKDIR /precinto
COPY --from=node:26-bookworm-slim /usr/local/bin /usr/local/bin
COPY --from=node:26-bookworm-slim /usr/local/lib/node_modules /usr/local/lib/node_modules
# What the build needs is listed once, in scripts/setup.sh; it installs what is missing.
COPY scripts scripts
RUN scripts/setup.sh package
COPY Cargo.toml Cargo.lock rustfmt.toml clippy.toml README.md ARCHITECTURE.md CHANGELOG.md CONTRIBUTING.md LICENSE ./
COPY .cargo .cargo
COPY sdk sdk
COPY node node
COPY contracts contracts
COPY explorer explorer
COPY tests tests
COPY benches benches
COPY docs docs
COPY examples examples
COPY ops ops
COPY schemas schemas
COPY network-configs network-configs
ENV CARGO_TARGET_DIR=/build
# The commit that `precinto --version` names; the build context has no .git.
ARG PRECINTO_COMMIT
RUN DIST=/dist scripts/package.sh archive

FROM debian:bookworm-slim
# The binary verifies outbound HTTPS with the CA certificates. HEALTHCHECK uses curl.
# A new named volume takes the owner of its mount point; ops/compose mounts volumes below /volumes.
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates curl \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --system --uid 10001 --home-dir /network --shell /usr/sbin/nologin precinto \
 && install -d -o 10001 -g 10001 -m 0700 /network /volumes/1 /volumes/2 /volumes/3
# The archive contains RocksDB and the binary's other libraries.
COPY --from=build /dist/precinto-*.tar.gz /tmp/
RUN tar -xzf /tmp/precinto-*.tar.gz -C /usr/local --strip-components=1 --no-overwrite-dir \
 && rm /tmp/precinto-*.tar.gz \
 && precinto contract export --output /usr/local/share/precinto/contracts
USER 10001:10001
WORKDIR /network
# The port must match `api` in node.toml. The check is for liveness: a restart cannot repair a lost quorum.
# The second attempt reaches a node with TLS, whose certificate does not name 127.0.0.1; it sends no credentials.
ENV PRECINTO_HEALTH=http://127.0.0.1:8701/livez
HEALTHCHECK --interval=15s --timeout=5s --start-period=60s \
  CMD curl --fail --silent --noproxy '*' --max-time 2 "$PRECINTO_HEALTH" \
   || curl --fail --silent --show-error --noproxy '*' --max-time 2 --insecure "https:${PRECINTO_HEALTH#*:}"
STOPSIGNAL SIGTERM
ENTRYPOINT ["precinto", "--log-format", "json", "node", "run"]
CMD ["/network/nodes/1"]
