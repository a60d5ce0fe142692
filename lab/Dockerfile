# The job service and its workers. Build it from the top of the repository:
#
#   docker build -f lab/Dockerfile -t calotype-lab .
FROM rust:1.100-bookworm AS build
WORKDIR /source
COPY . .
RUN cargo build --locked --release -p calotype-lab

FROM debian:bookworm-slim AS lab
# ffmpeg is for films, and curl for the check of health.
RUN apt-get update \
    && apt-get install -y --no-install-recommends ca-certificates curl ffmpeg \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 10001 --create-home --home-dir /var/lib/calotype-lab lab
COPY --from=build /source/target/release/calotype-lab /usr/local/bin/
USER 10001
ENV CALOTYPE_LAB_DATA=/var/lib/calotype-lab
EXPOSE 8480
ENTRYPOINT ["calotype-lab"]
CMD ["serve", "--http", "0.0.0.0:8480", "--trust-local=no"]

# A worker that can run the algorithm stable_diffusion.py, which needs only Python's standard library:
#
#   docker build -f lab/Dockerfile --target algorithms -t calotype-lab-algorithms .
FROM lab AS algorithms
USER root
RUN apt-get update \
    && apt-get install -y --no-install-recommends python3 \
    && rm -rf /var/lib/apt/lists/*
COPY lab/algorithms/stable_diffusion.py /usr/share/calotype/
USER 10001

# Without --target the last stage is built, and that is to be the image without Python.
FROM lab
