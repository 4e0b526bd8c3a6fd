name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-24.04
    # The setup, and an hour for the gate or a group.
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        # The empty name runs the gate. The nightly run adds the groups.
        group: ${{ fromJSON(github.event_name == 'schedule' && '["", "store", "consensus", "chaos", "recovery", "kubernetes", "clients", "operations", "monitoring", "leaks", "release"]' || '[""]') }}
    concurrency:
      group: gate-${{ matrix.group }}-${{ github.event_name }}-${{ github.ref }}
      cancel-in-progress: ${{ github.event_name == 'pull_request' }}
    steps:
      # With the history: the groups build the last release from it.
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      # Only for npm: `npm ci` installs the Node that the project runs on.
      - uses: actions/setup-node@v4
        with: { node-version: 26, cache: npm }
      - uses: actions/setup-go@v5
        with:
          go-version-file: test/interop/go/go.mod
          cache-dependency-path: test/interop/go*/go.sum
      - uses: mamba-org/setup-micromamba@v2
      # Ubuntu forbids user namespaces, which some tests create, and root does not own the checkout.
      - run: |
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
          sudo git config --system --add safe.directory '*'
      # Without root, the Kubernetes node and the disk and network faults would be skipped.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run ${{ matrix.group }}

  # Too long for every change, or different in every run. A failure prints its seed.
  nightly:
    # A manual run of the release workflow calls this one with the same event.
    if: github.event_name == 'schedule' || (github.event_name == 'workflow_dispatch' && github.workflow == 'CI')
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        command:
          - npm run sim -- --seed "$((GITHUB_RUN_NUMBER * 10000))" --seeds 5000 --jobs 4 --minutes 170
          - PROPERTY_SEED=$GITHUB_RUN_NUMBER THOROUGH=1 npx vitest run $(grep -rl fast-check src test/sim)
          - npm run stress -- chaos --shipped --minutes 20
          - npm run stress -- sim-mutants
          - npm run interop:build -- --older && npm run stress -- flag-mutants
          - npm run stress -- robustness
          - npm run stress -- snapshots --snapshots 100 && npm run stress -- snapshots --snapshots 100 --client-threads 2
          - .ci/run packages etcd && ENCODINGS_REQUESTS=100000 ODD_VALUES_REQUESTS=50000 npx vitest run encodings.test odd-values.test
          - npm audit --audit-level=high
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 26, cache: npm }
      - uses: actions/setup-go@v5
        with:
          go-version-file: test/interop/go/go.mod
          cache-dependency-path: test/interop/go*/go.sum
      - run: npm ci
      # As root, for the faults of the chaos run.
      - run: sudo --preserve-env env "PATH=$PATH" bash -ec "$COMMAND"
        env:
          COMMAND: ${{ matrix.command }}
