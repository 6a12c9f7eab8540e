# Continues the long suite on a schedule, and carries its results from run to run in the cache. It has never run on a
# hosted runner: see CONTRIBUTING.md.
name: Long tests

on:
  schedule:
    - cron: '17 1,13 * * *'
  workflow_dispatch:
    inputs:
      fresh:
        description: Discard the recorded results
        type: boolean
        default: false

permissions:
  contents: read

# Each run starts from the results of the previous one.
concurrency:
  group: long-${{ github.ref }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    # The tests need root on Debian 12, and create namespaces, cgroups and mounts.
    container:
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: scripts/install-test-packages.sh
      - uses: actions/setup-go@v5
        with:
          go-version: '1.27'
          cache: false
      - run: GOBIN=/usr/local/bin go install github.com/kubernetes-csi/csi-test/v5/cmd/csi-sanity@v5.3.1
      - uses: actions/cache/restore@v4
        with:
          path: .long-results.json
          # A cache entry cannot be replaced, so each run saves a new one and restores the latest.
          key: long-results-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: long-results-
      - name: Continue the long suite
        # Leaves time for a slow file that starts at the end of the budget, and then for saving the results.
        timeout-minutes: 335
        env:
          CSI_SANITY: /usr/local/bin/csi-sanity
          FRESH: ${{ inputs.fresh && '--fresh' || '' }}
        run: |
          status=0
          npm run test:long -- --budget 4h ${FRESH:+"$FRESH"} || status=$?
          case $status in
            2) echo '::warning::Not a full pass: nothing failed, and the next run continues with the remaining files.' ;;
            3) echo '::warning::Not a full pass: nothing failed, but tests were skipped.' ;;
            *) exit $status ;;
          esac
      - uses: actions/cache/save@v4
        if: always() && hashFiles('.long-results.json') != ''
        with:
          path: .long-results.json
          key: long-results-${{ github.run_id }}-${{ github.run_attempt }}
