# The README's test command for each change, and all tests nightly. This workflow has never run on GitHub.
name: test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      image: debian:12
      # The tests create namespaces and mounts, and need their orphans reaped.
      options: --privileged --init
    steps:
      # Without git, the checkout has no history, from which the tests of upgrades build the earlier releases.
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system --add safe.directory '*'
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - name: Everyday tests
        if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: scripts/test
      - name: All tests
        if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: .ci/run
      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: build*/meson-logs/
