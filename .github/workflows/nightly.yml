# `npm run test:all`: the tests of `.ci/run`, and their repetitions on further runtimes, clients and seeds.
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  all:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    container:
      # The tests install Debian's packages, and create network namespaces.
      image: node:26-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '25'
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
      - uses: actions/setup-python@v6
        with:
          python-version: '3.15'
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run --all
