# The gate for each change, and the campaign nightly. This workflow has never run on GitHub.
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
    timeout-minutes: 360
    container:
      image: debian:12
      # The tests create namespaces and mounts.
      options: --privileged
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
      - name: Gate
        if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: .ci/run
      - name: Campaign
        if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: scripts/campaign
      # The names of the fault cases have colons, which an artifact's files may not have.
      - name: Pack the logs
        if: failure()
        run: tar --ignore-failed-read -czf logs.tar.gz build*/meson-logs build-faults/failed build-faults/defect*.log
      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: logs.tar.gz
