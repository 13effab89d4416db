name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * *"
  workflow_call:
    inputs:
      stages:
        description: The arguments of .ci/run
        type: string

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # .ci/run installs Debian packages as root. It skips the stages node and faults, because the runner has cgroup v2.
    container:
      image: node:24-trixie
      # LocalStack runs in its own network namespace, which an unprivileged container cannot create.
      options: --privileged --init --shm-size=1g
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          cache: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: apt-get update && apt-get install -y --no-install-recommends maven python3-venv
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/kube-test
            ~/.cache/mendgate*
          key: tools-${{ hashFiles('tools/**') }}
          restore-keys: tools-
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run "$STAGES"
        env:
          STAGES: ${{ github.event_name == 'schedule' && 'full' || inputs.stages }}

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    env:
      COMPOSE_FILE: deploy/compose.yaml
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: docker compose up --build --wait
      - run: curl --fail --output /dev/null http://127.0.0.1:4650/
      - run: docker compose exec -T mendgate mendgate webhooks test alertmanager
      - if: always()
        run: docker compose logs
