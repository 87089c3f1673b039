name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  verify:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      # Debian 12, whose packages .ci/run installs, with Git and Node.js.
      image: node:20-bookworm
      # An init process reaps the servers that tests leave to it. Chromium needs the shared memory.
      options: --init --shm-size=1g
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests compile earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - name: Install the JDK and Maven
        run: |
          apt-get -q update
          apt-get -qy install --no-install-recommends openjdk-17-jdk-headless maven
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run
        env:
          LANG: C.UTF-8
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-reports
          path: '**/target/surefire-reports'
