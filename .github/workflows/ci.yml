# docs/contributing/testing.md describes the jobs.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * *"
  workflow_call:
    inputs:
      full:
        description: Whether to run the stages of `.ci/run full`
        type: boolean

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    # Naming the shell turns on pipefail.
    shell: bash

jobs:
  list-stages:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      stages: ${{ steps.list.outputs.stages }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      # The stages node and faults run in the job real-node.
      - id: list
        env:
          SELECTION: ${{ (github.event_name == 'schedule' || inputs.full) && 'full' || '' }}
        run: |
          stages=$(.ci/run --list "$SELECTION" | jq --raw-input --compact-output 'split(" ") - ["node", "faults"]')
          echo "stages=$stages" >>"$GITHUB_OUTPUT"

  stage:
    name: ${{ matrix.stage }}
    needs: list-stages
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.list-stages.outputs.stages) }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.stage == 'ministack' && 120 || 60 }}
    # .ci/run installs Debian packages as root.
    container:
      image: node:26-trixie
      # LocalStack runs in its own network namespace, which an unprivileged container cannot create.
      options: --privileged --init --shm-size=1g
    env:
      STAGE: ${{ matrix.stage }}
      PYTHON: /opt/python/bin/python3
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.27"
          cache: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      # Debian has an older Python.
      - run: micromamba create --yes --prefix /opt/python --channel conda-forge python=3.15
      - run: apt-get update && apt-get install -y --no-install-recommends openjdk-25-jre-headless maven
      # The servers of all nightly stages together could evict these caches, which every change needs.
      - if: endsWith(matrix.stage, ':smoke')
        uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: |
            ~/.cache/kube-test
            ~/.cache/mendgate*
          key: servers-${{ matrix.stage }}-${{ hashFiles('tools/*/install.ts', 'tools/*/requirements.txt', 'tools/*/pom.xml', 'tools/k8s/kwok/go.sum') }}
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run "$STAGE"
        env:
          PROPERTY_SEED: ${{ github.event_name == 'schedule' && github.run_number || '' }}

  # GitHub's runners have cgroup v2, so this job is shown as skipped until the variable NODE_RUNNER names another runner.
  real-node:
    name: node and faults (need a runner with cgroup v1)
    if: vars.NODE_RUNNER && (github.event_name == 'schedule' || inputs.full)
    strategy:
      fail-fast: false
      matrix:
        stage: [node, faults]
    runs-on: ${{ vars.NODE_RUNNER }}
    timeout-minutes: 60
    env:
      STAGE: ${{ matrix.stage }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - run: .ci/run "$STAGE"

  # These jobs use no container, so they run as a user who is not root.
  platform:
    name: ${{ matrix.runner }}, Node.js ${{ matrix.node }}
    strategy:
      fail-fast: false
      matrix:
        include:
          # This is the oldest version that `engines` in package.json allows.
          - { runner: ubuntu-24.04, node: 26 }
          - { runner: macos-15, node: 26 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: ${{ matrix.node }}
          package-manager-cache: false
      - name: Install, build and start the CLI from a fresh clone
        run: node bin/mendgate.js catalog sources
      - run: .ci/run test cli

  coverage:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - run: npm test -- --coverage | tee "$RUNNER_TEMP/tests.log"
        env:
          NO_COLOR: "1"
      - name: Show the totals on the page of the run
        run: sed -nE 's/^(Statements|Branches|Functions|Lines) +:/- \1:/p' "$RUNNER_TEMP/tests.log" >>"$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: coverage
          path: coverage
          if-no-files-found: error

  image:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    env:
      COMPOSE_FILE: deploy/compose.yaml
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: docker compose up --build --wait
      - run: curl --fail --output /dev/null http://127.0.0.1:4650/
      - run: docker compose exec -T mendgate mendgate webhooks test alertmanager
      - if: always()
        run: docker compose logs

  actionlint:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.27"
          cache: false
      # Go verifies the download against its checksum database. actionlint uses the runner's ShellCheck.
      - run: go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12

  # A branch rule can require this one check, whose name does not change with the stages.
  result:
    if: always()
    needs: [list-stages, stage, real-node, platform, coverage, image, actionlint]
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - if: contains(needs.*.result, 'failure') || contains(needs.*.result, 'cancelled')
        run: exit 1
