# The short tests and a user's journey on real machines. nightly.yml has all other tests, on Linux.
name: Platforms

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: ${{ matrix.os }}, Node ${{ matrix.node }}
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest, ubuntu-24.04-arm]
        node: ['26', latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - id: install
        run: npm ci
      - run: npm run typecheck && npm run lint
        if: ${{ matrix.os == 'ubuntu-latest' }}
      - run: npm run journey
      - run: npm test
        # Also after a failed journey, so that one run shows all that fails on a platform.
        if: ${{ !cancelled() && steps.install.outcome == 'success' }}
      # The quorum's chart and whole histories are too long for `npm test`, but need only Node.
      - run: npm test -- charts/quorum.test first-histories
        if: ${{ !cancelled() && steps.install.outcome == 'success' }}
