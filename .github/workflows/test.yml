# Runs `make test` and `make test-pr` on pull requests.
name: test

on: pull_request

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # The targets install Debian 12's packages as root. The lab creates namespaces, and its guests map memory from /dev/shm.
    container:
      image: golang:1.27-bookworm
      options: --privileged --init --tmpfs /dev/shm:rw,exec
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # a test finds reworded messages in the history
          persist-credentials: false

      - name: Prepare the container
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update -qq
          apt-get install -y -qq unzip

      - uses: hashicorp/setup-terraform@v3
        with:
          terraform_wrapper: false

      - run: make test
      - run: make test-pr
