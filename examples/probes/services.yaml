# Runs as it is: `mendgate services probe examples/probes/services.yaml`.
# It checks this machine and the server that `npm start` runs. Stop that server to see a diagnosis.
name: example
variables:
  MENDGATE_PORT: 4650
services:
  - name: host
    probes:
      - { type: dns, host: localhost }
      - { type: command, command: df -h . }
  - name: server
    dependsOn: [host]
    probes:
      - { type: tcp, host: 127.0.0.1, port: "${MENDGATE_PORT}" }
  - name: console
    dependsOn: [server]
    url: http://127.0.0.1:${MENDGATE_PORT}/
    probes:
      - { type: browser, url: "http://127.0.0.1:${MENDGATE_PORT}/" }
