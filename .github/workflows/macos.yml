# Runs the README's commands on macOS. It has never run: see docs/internals/releasing.md.
name: macOS

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: macos-${{ github.ref }}
  cancel-in-progress: true

jobs:
  readme:
    runs-on: macos-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - name: npm start
        run: .ci/demo
        timeout-minutes: 15
      - name: npm run install-skein
        if: ${{ !cancelled() }}
        run: |
          npm run install-skein
          skein --version
      # With CI=true, the tests that skip without Linux would fail the run.
      - run: CI=false npm test
        if: ${{ !cancelled() }}
