name: mendgate

services:
  mendgate:
    build:
      context: ..
      dockerfile: deploy/Dockerfile
    environment:
      MENDGATE_CONFIG: /etc/mendgate/mendgate.yaml
      # How the commands that the console and the CLI suggest begin.
      MENDGATE_COMMAND: docker compose exec mendgate mendgate
    env_file:
      - path: secrets.env
        required: false
    ports:
      # Plain HTTP, so only a proxy on this host should reach it.
      - "127.0.0.1:4650:4650"
    volumes:
      - data:/var/lib/mendgate
      - ./mendgate.yaml:/etc/mendgate/mendgate.yaml:ro
      - ./configuration.yaml:/etc/mendgate/configuration.yaml:ro
    restart: unless-stopped
    stop_grace_period: 50s
    init: true
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 2g

volumes:
  data:
