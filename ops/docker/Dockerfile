# A node of Precinto on Debian 12. Build it from the root of the repository:
#   docker build --file ops/docker/Dockerfile --tag precinto .
# Run it with the node's directory (precinto network init) as a volume owned by user 10001:
#   docker run --volume /srv/precinto:/network --publish 7701:7701 precinto /network/nodes/1
FROM rust:1.95-slim-bookworm AS build
# scripts/env.sh is for bash.
SHELL ["/bin/bash", "-euo", "pipefail", "-c"]
WORKDIR /precinto
# What the build needs is listed once, in scripts/setup.sh; it installs what is missing.
COPY scripts scripts
RUN scripts/setup.sh
COPY Cargo.toml Cargo.lock rustfmt.toml clippy.toml ./
COPY sdk sdk
COPY node node
COPY contracts contracts
COPY explorer explorer
COPY tests tests
COPY benches benches
COPY docs docs
COPY schemas schemas
COPY network-configs network-configs
ENV CARGO_TARGET_DIR=/build
RUN scripts/build-contracts.sh \
 && scripts/build-explorer.sh \
 && . scripts/env.sh \
 && cargo build --release --locked --package precinto

FROM debian:bookworm-slim
# The library that the program is linked with, and what HEALTHCHECK uses: see scripts/lint-docker.sh.
RUN apt-get update \
 && apt-get install --yes --no-install-recommends librocksdb7.8 curl \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --system --uid 10001 --home-dir /network --shell /usr/sbin/nologin precinto
COPY --from=build /build/release/precinto /usr/local/bin/precinto
COPY --from=build /build/contracts /usr/local/share/precinto/contracts
COPY --from=build /precinto/network-configs /usr/local/share/precinto/network-configs
USER 10001:10001
WORKDIR /network
# Where this node's interface answers; the same as `api` in its node.toml.
ENV PRECINTO_HEALTH=http://127.0.0.1:8701/readyz
HEALTHCHECK --interval=15s --timeout=5s --start-period=30s CMD curl --fail --silent --show-error "$PRECINTO_HEALTH"
STOPSIGNAL SIGTERM
ENTRYPOINT ["precinto", "--log-format", "json", "node", "run"]
CMD ["/network/nodes/1"]
