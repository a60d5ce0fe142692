# The always-on peer and, with the command `central`, the central server. docs/reference/packages.md says how to run them.
#
#   docker build -t calotype .
#
# There is no HEALTHCHECK, because the two roles need different ones. docs/guide/central-server.md has the one for the central server.
FROM rust:1.100-bookworm AS build
WORKDIR /source
COPY . .
RUN cargo build --locked --release -p calotype

FROM debian:bookworm-slim
# ffmpeg makes the previews of films, and their copies for guests.
RUN apt-get update \
    && apt-get install -y --no-install-recommends ca-certificates ffmpeg \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 10001 --create-home --home-dir /var/lib/calotype calotype
COPY --from=build /source/target/release/calotype /usr/local/bin/
USER 10001
# Keys, albums, accounts and settings all lie below the user's home.
ENV HOME=/var/lib/calotype
WORKDIR /var/lib/calotype
VOLUME /var/lib/calotype
# The central, the peer.
EXPOSE 7440 7441
ENTRYPOINT ["calotype"]
CMD ["up", "--listen", "0.0.0.0:7441"]
