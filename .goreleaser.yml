# A release: the provider as Terraform's and OpenTofu's registries want it (one zip a platform, checksums, a signature over
# them, a manifest), and the agent for directors. `make release-check` makes it all without publishing anything.
# yaml-language-server: $schema=https://goreleaser.com/static/schema.json
version: 2
project_name: terraform-provider-lvs

before:
  hooks:
    - go mod verify
    - make packages PACKAGE_VERSION={{ .Version }}

snapshot:
  version_template: "{{ .Env.SNAPSHOT_VERSION }}"

builds:
  - id: provider
    main: .
    binary: "{{ .ProjectName }}_v{{ .Version }}"
    # Terraform runs where people work, the agent where directors are.
    goos: [linux, darwin, windows]
    goarch: [amd64, arm64]
    env: &env [CGO_ENABLED=0]
    flags: &flags [-trimpath]
    ldflags: &ldflags ["-s -w -X main.version={{ .Version }}"]
    mod_timestamp: &timestamp '{{ envOrDefault "SOURCE_DATE_EPOCH" (print .CommitTimestamp) }}'
    hooks:
      post: go run ./internal/tools/release/cmd/collect-licenses "{{ .Path }}" bin/licenses/provider_{{ .Os }}_{{ .Arch }}

  - id: agent
    main: ./agent/cmd/lvs-agent
    binary: lvs-agent
    goos: [linux]
    goarch: [amd64, arm64]
    env: *env
    # Without gRPC's own traces, whose templates would keep every method of every type.
    flags: [-trimpath, -tags=grpcnotrace]
    ldflags: *ldflags
    mod_timestamp: *timestamp
    hooks:
      post: go run ./internal/tools/release/cmd/collect-licenses "{{ .Path }}" bin/licenses/agent_{{ .Os }}_{{ .Arch }}

archives:
  - id: provider
    ids: [provider]
    formats: [zip]
    name_template: "{{ .ProjectName }}_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    # By default, owners, modes and times come from the build host.
    builds_info: &program {owner: root, group: root, mode: 0755, mtime: "{{ .CommitDate }}"}
    files:
      - src: LICENSE
        info: &data {owner: root, group: root, mode: 0644, mtime: "{{ .CommitDate }}"}
      - src: bin/licenses/provider_{{ .Os }}_{{ .Arch }}/THIRD_PARTY_LICENSES
        strip_parent: true
        info: *data

  - id: agent
    ids: [agent]
    formats: [tar.gz]
    name_template: "lvs-agent_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    wrap_in_directory: true
    builds_info: *program
    files:
      - src: LICENSE
        info: *data
      - src: bin/licenses/agent_{{ .Os }}_{{ .Arch }}/THIRD_PARTY_LICENSES
        strip_parent: true
        info: *data
      - src: CHANGELOG.md
        info: *data
      - src: agent/packaging/lvs-agent.s*
        dst: packaging
        info: *data
      - src: agent/packaging/lvs-agent-*
        dst: packaging
        info: *data

# What each archive is made of, in SPDX.
sboms:
  - artifacts: archive

# The Terraform Registry takes this as the list of a version's files, and rejects a release with others in it.
checksum:
  ids: [provider]
  name_template: "{{ .ProjectName }}_{{ .Version }}_SHA256SUMS"
  algorithm: sha256
  extra_files:
    - &manifest
      glob: terraform-registry-manifest.json
      name_template: "{{ .ProjectName }}_{{ .Version }}_manifest.json"

# The script also lists and signs the other files.
signs:
  - artifacts: checksum
    cmd: internal/tools/release/sign
    args: ["${artifact}"]

release:
  # Explicit, because a source archive has no git remote to derive it from.
  github:
    owner: lvs-director
    name: terraform-provider-lvs
  extra_files:
    - *manifest
    - glob: bin/packages/* # deb and rpm
    - glob: dist/lvs-agent_*_checksums.txt*
  prerelease: auto
  draft: true # a maintainer reviews and publishes it

changelog:
  disable: true # CHANGELOG.md is written by hand
