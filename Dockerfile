# The executable, with what it needs to fetch and run compilers: node and npm, and git for `--new-since` and `--target changed`.
#
#     docker build -t bellwether .
#     docker run --rm -v "$PWD:/project" bellwether fuzz --seconds 600

FROM rust:1.100-bookworm AS build
WORKDIR /bellwether
COPY . .
# For `--version`: --build-arg BELLWETHER_COMMIT=$(git rev-parse --short=8 HEAD)
ARG BELLWETHER_COMMIT
RUN cargo build --profile dist --locked --package bellwether-server --bin bellwether

FROM node:26-bookworm-slim
# Debian's stable release pins the versions, apart from fixes.
# hadolint ignore=DL3008
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates git \
 && rm -rf /var/lib/apt/lists/*
COPY --from=build /bellwether/target/dist/bellwether /usr/local/bin/bellwether
# A mounted project has another owner, which git would refuse.
RUN git config --system --add safe.directory /project
# The user `node` of the image.
USER 1000:1000
WORKDIR /project
ENTRYPOINT ["bellwether"]
CMD ["fuzz"]
