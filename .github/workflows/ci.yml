name: CI

# A push runs .ci/run, and a pull request the part that it can affect.
# The schedule and a manual start run the full matrix, in parts, and the Helm chart and Strimzi on kind.
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * 6'
  workflow_dispatch:

permissions:
  contents: read

# Only a pull request's runs replace each other.
concurrency:
  group: ${{ github.workflow }}-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

jobs:
  verify:
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request') && '["ci"]' || '[1, 2, 3, 4, 5, 6]') }}
    timeout-minutes: ${{ matrix.part == 'ci' && 90 || 360 }}
    container:
      # Debian 12, whose packages .ci/install installs, with Git and Node.js.
      image: node:26-bookworm
      # An init process reaps the servers that tests leave to it. Chromium needs the shared memory. The tests of the image's
      # layout and of the package, and the soak test, create namespaces.
      options: --init --shm-size=1g --privileged
    env:
      LANG: C.UTF-8
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade tests compile earlier releases, and --changed needs the merge base.
          fetch-depth: 0
          persist-credentials: false
      - name: Prepare the container
        timeout-minutes: 10
        run: |
          apt-get -q update
          apt-get -qy install --no-install-recommends zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          # Java takes its home directory from the user's account, and the runner sets another HOME.
          mkdir -p "$HOME/.m2"
          ln -s "$HOME/.m2" ~root/.m2
      - uses: mamba-org/setup-micromamba@v2
        timeout-minutes: 10
        with:
          init-shell: none
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - run: .ci/install maven && echo "$HOME/.cache/castellan-maven/bin" >>"$GITHUB_PATH"
      - uses: actions/cache@v4
        with:
          path: |
            ~/.m2/repository
            ~/.npm
            ~/.cache/castellan-helm
            ~/.cache/castellan-rabbitmq-*
            ~/.cache/castellan-releases
            ~/.cache/castellan-seaweedfs-*
            ~/.cache/castellan-serializers-*
          key: downloads-${{ hashFiles('.ci/install') }}-${{ hashFiles('**/pom.xml', '**/*.jars') }}
          restore-keys: downloads-${{ hashFiles('.ci/install') }}-
      - if: github.event_name == 'push'
        run: exec .ci/run
      - if: github.event_name == 'pull_request'
        run: exec .ci/run --changed "origin/$GITHUB_BASE_REF"
      - if: matrix.part != 'ci'
        run: |
          .ci/install full-matrix
          exec .ci/run -Pfull-matrix -Dcastellan.part=${{ matrix.part }}/${{ strategy.job-total }}
      - name: Show the cost
        if: always()
        run: test ! -f target/ci/report.txt || sed 's/^/    /' target/ci/report.txt >>"$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v4
        if: failure() || cancelled()
        with:
          name: test-reports-${{ matrix.part }}
          path: |
            target/ci
            **/target/surefire-reports
            **/target/failsafe-reports
            server/target/accidents
            compat-tests/target/console-screenshots
            /tmp/castellan-*/**/*.log
            /tmp/junit*/**/*.log

  kind:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    # This runner has Docker, kind, kubectl and Helm.
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        # Without a release of the operator, .ci/kind tests the chart.
        strimzi: ['', '1.4.0']
    env:
      STRIMZI_VERSION: ${{ matrix.strimzi }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          # The tests start from earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - run: .ci/install maven && echo "$HOME/.cache/castellan-maven/bin" >>"$GITHUB_PATH"
      - run: exec .ci/kind -Dcastellan.matrix=full
      - uses: actions/upload-artifact@v4
        if: failure() || cancelled()
        with:
          name: test-reports-kind${{ matrix.strimzi }}
          path: |
            compat-tests/target/kube
            compat-tests/target/surefire-reports
