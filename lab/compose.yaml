# The job service with PostgreSQL, two workers, and a third one that crashes on purpose. docs/reference/packages.md says how to start it.
name: calotype-lab

x-lab: &lab
  build: { context: .., dockerfile: lab/Dockerfile }
  # Passes signals on, so that a stopped worker gives its jobs back.
  init: true
  restart: unless-stopped

x-database: &database
  CALOTYPE_LAB_DATABASE: postgres://lab@postgres/lab
  PGPASSWORD: ${LAB_DATABASE_PASSWORD:?choose a password, and put it into lab/.env}

x-worker: &worker
  <<: *lab
  volumes: ["token:/var/lib/calotype-lab:ro"]
  depends_on:
    service: { condition: service_healthy }
    token: { condition: service_completed_successfully }

services:
  postgres:
    image: postgres:17
    restart: unless-stopped
    environment:
      POSTGRES_USER: lab
      POSTGRES_DB: lab
      POSTGRES_PASSWORD: ${LAB_DATABASE_PASSWORD:?choose a password, and put it into lab/.env}
    volumes: ["database:/var/lib/postgresql/data"]
    healthcheck:
      # By TCP: while the image creates the database, a first server answers on the socket only.
      test: [CMD, pg_isready, --host, 127.0.0.1, --username, lab]
      interval: 2s
      retries: 30

  service:
    <<: *lab
    command: [serve, --http, "0.0.0.0:8480", --workers, "0", --trust-local=no]
    environment: *database
    ports: ["127.0.0.1:8480:8480"]
    depends_on:
      postgres: { condition: service_healthy }
    healthcheck:
      test: [CMD, curl, --fail, --silent, "http://127.0.0.1:8480/healthz"]
      interval: 5s
      retries: 6

  # Makes the workers' token, and ends.
  token:
    <<: *lab
    restart: "no"
    entrypoint: [sh, -c, "umask 077 && calotype-lab user worker-token > /var/lib/calotype-lab/token"]
    environment: *database
    volumes: ["token:/var/lib/calotype-lab"]
    depends_on:
      postgres: { condition: service_healthy }

  worker:
    <<: *worker
    command: [worker, --controller, "service:8480", --token-file, /var/lib/calotype-lab/token]
    deploy: { replicas: 2 }

  # Shows that a crash loses nothing. For real work leave it out: docker compose up --scale unhealthy=0
  unhealthy:
    <<: *worker
    command: [worker, --controller, "service:8480", --token-file, /var/lib/calotype-lab/token,
              --worker-name, unhealthy, --crash-after, "${LAB_CRASH_AFTER:-20s}"]

  # Offers the algorithm `dream`. It needs a Stable Diffusion server, and starts only with: docker compose --profile diffusion up
  diffusion:
    <<: *worker
    profiles: [diffusion]
    build: { context: .., dockerfile: lab/Dockerfile, target: algorithms }
    command: [worker, --controller, "service:8480", --token-file, /var/lib/calotype-lab/token,
              --worker-name, diffusion, --jobs, "1", --algorithm,
              "dream=python3 /usr/share/calotype/stable_diffusion.py ${LAB_DIFFUSION_ARGUMENTS:-http://host.docker.internal:1234}"]
    # On Linux, a container knows the computer that runs it under this name only if it is told.
    extra_hosts: ["host.docker.internal:host-gateway"]

volumes:
  database:
  token:
