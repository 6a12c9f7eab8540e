# Builds the archives, their checksums and their provenance from a tag, and drafts a release. It has never run: see
# docs/internals/releasing.md.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - name: Check that the tag names this version
        run: test "$GITHUB_REF_NAME" = "v$(node --print 'require("./package.json").version')"
      - name: Build the archives, the npm package and the checksums
        run: |
          npm run package -- x64 arm64
          mkdir assets
          cp dist/release/*.tar.gz assets
          npm pack --ignore-scripts --pack-destination assets
          cd assets
          sha256sum skein-* > SHA256SUMS
      - uses: actions/upload-artifact@v4
        with:
          name: assets
          path: assets
          if-no-files-found: error

  check:
    needs: build
    strategy:
      matrix:
        include:
          - { architecture: x64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 10
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: assets
      - name: Run the executable
        env:
          ARCHITECTURE: ${{ matrix.architecture }}
        run: |
          version=${GITHUB_REF_NAME#v}
          sha256sum --check SHA256SUMS
          tar -xzf "skein-$version-linux-$ARCHITECTURE.tar.gz" --strip-components=1
          test "$(./skein --version)" = "skein $version"

  # The only job that may write. It runs none of the project's code or dependencies.
  publish:
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: assets
      - uses: actions/attest-build-provenance@v2
        with:
          subject-path: skein-*
      - name: Draft the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release create "$GITHUB_REF_NAME" skein-* SHA256SUMS --draft --verify-tag \
            --title "Skein ${GITHUB_REF_NAME#v}" --notes 'CHANGELOG.md lists the changes.'
