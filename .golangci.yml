version: "2"

run:
  timeout: 10m
  build-tags: [grpcnotrace, stock]
  # Another clone on this host may be linted concurrently.
  allow-parallel-runners: true

linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - depguard
    - errcheck
    - errorlint
    - forbidigo
    - gochecknoinits
    - govet
    - ineffassign
    - misspell
    - nakedret
    - nilerr
    - nolintlint
    - revive
    - sloglint
    - staticcheck
    - unconvert
    - unparam
    - unused
    - usestdlibvars
  settings:
    depguard:
      # The architecture, as imports: DESIGN.md, "Import rules".
      rules:
        spec:
          list-mode: lax
          files: ["**/internal/spec/**", "!**/local_service_test.go"] # an external test, which uses spectest
          allow:
            - github.com/lvs-director/terraform-provider-lvs/internal/files/pemfile
          deny:
            - pkg: github.com/lvs-director/terraform-provider-lvs
              desc: internal/spec is the ground floor and imports nothing of ours but pemfile
        serving:
          list-mode: strict
          files: ["**/internal/serving/**", "!$test"]
          allow: [cmp, fmt, iter, maps, net/netip, slices, strings, sync, time, github.com/lvs-director/terraform-provider-lvs/internal/spec,
                  github.com/lvs-director/terraform-provider-lvs/internal/serving$]
        client:
          files: ["**/internal/client/**", "!$test"]
          deny:
            - pkg: github.com/lvs-director/terraform-provider-lvs/agent
              desc: the client knows the agent by its API alone
            - pkg: github.com/lvs-director/terraform-provider-lvs/provider
              desc: nothing imports provider
        provider:
          files: ["**/provider/**", "!$test"]
          deny:
            - pkg: github.com/lvs-director/terraform-provider-lvs/agent
              desc: the provider knows the agent by its API alone
        # The layers of the provider: DESIGN.md, "The provider". A package that is not listed is in the top layer.
        provider-layer-1:
          list-mode: lax
          files: ["**/provider/internal/{attribute,drift,invocation,private,wait}/**", "!$test"]
          deny: &upward
            - pkg: github.com/lvs-director/terraform-provider-lvs/provider
              desc: a package of the provider imports only lower layers
        provider-layer-2:
          list-mode: lax
          files: ["**/provider/internal/{diagnostic,healthcheck,notify,placement,spelling}/**", "!$test"]
          allow:
            - &attribute github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute$
            - &drift github.com/lvs-director/terraform-provider-lvs/provider/internal/drift$
            - &invocation github.com/lvs-director/terraform-provider-lvs/provider/internal/invocation$
            - &private github.com/lvs-director/terraform-provider-lvs/provider/internal/private$
            - &wait github.com/lvs-director/terraform-provider-lvs/provider/internal/wait$
          deny: *upward
        provider-layer-3:
          list-mode: lax
          files: ["**/provider/internal/cluster/**", "!$test"]
          allow:
            - *attribute
            - *drift
            - *private
            - *wait
            - &diagnostic github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic$
            - &healthcheck github.com/lvs-director/terraform-provider-lvs/provider/internal/healthcheck$
            - &notify github.com/lvs-director/terraform-provider-lvs/provider/internal/notify$
            - &placement github.com/lvs-director/terraform-provider-lvs/provider/internal/placement$
          deny: *upward
        provider-plan:
          list-mode: lax
          files: ["**/provider/internal/plan/**", "!$test"]
          allow:
            - &cluster github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster$
          deny: *upward
        provider-layer-4:
          list-mode: lax
          files: ["**/provider/internal/{checkresult,missed,ownership,rollout,unmanaged,vipmove}/**", "!$test"]
          allow:
            - *attribute
            - *drift
            - *private
            - *wait
            - *diagnostic
            - *healthcheck
            - *notify
            - *placement
            - *cluster
            - &plan github.com/lvs-director/terraform-provider-lvs/provider/internal/plan$
          deny: *upward
        provider-layer-5:
          list-mode: lax
          files: ["**/provider/internal/{conflicts,edits,impact}/**", "!$test"]
          allow:
            - *attribute
            - *drift
            - *private
            - *wait
            - *diagnostic
            - *healthcheck
            - *notify
            - *placement
            - *cluster
            - *plan
            - &ownership github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership$
            - &rollout github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout$
          deny: *upward
        provider-layer-6:
          list-mode: lax
          files: ["**/provider/internal/lifecycle/**", "!$test"]
          allow:
            - *attribute
            - *drift
            - *private
            - *wait
            - *diagnostic
            - *healthcheck
            - *notify
            - *placement
            - *cluster
            - *plan
            - *ownership
            - *rollout
            - *invocation
            - &conflicts github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts$
            - &missed github.com/lvs-director/terraform-provider-lvs/provider/internal/missed$
            - &checkresult github.com/lvs-director/terraform-provider-lvs/provider/internal/checkresult$
            - &unmanaged github.com/lvs-director/terraform-provider-lvs/provider/internal/unmanaged$
            - &vipmove github.com/lvs-director/terraform-provider-lvs/provider/internal/vipmove$
            - &edits github.com/lvs-director/terraform-provider-lvs/provider/internal/edits$
            - &impact github.com/lvs-director/terraform-provider-lvs/provider/internal/impact$
          deny: *upward
        provider-layer-7:
          list-mode: lax
          files: ["**/provider/internal/**", "!$test"]
          allow:
            - *invocation
            - *attribute
            - *drift
            - *private
            - *wait
            - *diagnostic
            - *healthcheck
            - *notify
            - *placement
            - *cluster
            - *plan
            - *ownership
            - *rollout
            - *conflicts
            - *missed
            - *checkresult
            - *unmanaged
            - *edits
            - *impact
            - *vipmove
            - &lifecycle github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle$
          deny: *upward
        agent:
          files: ["**/agent/**", "!**/agent/sim/*.go", "!$test"]
          deny:
            - pkg: github.com/lvs-director/terraform-provider-lvs/provider
              desc: nothing imports provider
        parts:
          # The parts of the agent know the vocabulary, balance and ipvssettings the kernel's IPVS that they
          # fill and set, and check and hook the sandbox that they run programs in; only the packages that
          # connect them know them all. Any part may use the pure rules of ownership.
          list-mode: lax
          allow:
            - github.com/lvs-director/terraform-provider-lvs/agent/change/ownership
            - github.com/lvs-director/terraform-provider-lvs/agent/change/grant
            - github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers
            - github.com/lvs-director/terraform-provider-lvs/agent/api/compression
            - github.com/lvs-director/terraform-provider-lvs/agent/support/quota
            - github.com/lvs-director/terraform-provider-lvs/agent/state/snapshot
            - github.com/lvs-director/terraform-provider-lvs/agent/change/staging
            - github.com/lvs-director/terraform-provider-lvs/agent/change/trial
            - github.com/lvs-director/terraform-provider-lvs/agent/change/confirm
            - github.com/lvs-director/terraform-provider-lvs/agent/keepalived/idiom
            - github.com/lvs-director/terraform-provider-lvs/agent/kernel/
            - github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping
            - github.com/lvs-director/terraform-provider-lvs/agent/support/metric
            - github.com/lvs-director/terraform-provider-lvs/agent/bgp/internal
            - github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal
          files: ["**/agent/*/*.go", "!**/agent/balance/*.go", "!**/agent/{ipvssettings,tune,flood}/*.go", "!**/agent/check/*.go", "!**/agent/hook/*.go", "!$test"]
          deny:
            - pkg: github.com/lvs-director/terraform-provider-lvs/agent/
              desc: parts of the agent meet through interfaces that the consumer declares
        programs:
          list-mode: lax
          files: ["**/agent/check/*.go", "**/agent/hook/*.go", "!$test"]
          allow:
            - github.com/lvs-director/terraform-provider-lvs/agent/sandbox
            - github.com/lvs-director/terraform-provider-lvs/agent/support/truststore
          deny:
            - pkg: github.com/lvs-director/terraform-provider-lvs/agent/
              desc: parts of the agent meet through interfaces that the consumer declares
        view:
          files: ["**/agent/cmd/lvs-agent/internal/view/**"]
          deny:
            - pkg: github.com/lvs-director/terraform-provider-lvs/agent
              desc: the view knows directors only through the API
        vrrp-pure:
          list-mode: strict
          files: ["**/agent/vrrp/internal/{packet,election}/*.go", "!$test"]
          allow:
            - encoding/binary
            - net/netip
            - slices
            - time
            - github.com/lvs-director/terraform-provider-lvs/internal/spec
            - github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet
        system:
          list-mode: lax
          files: ["**/agent/vrrp/internal/{socket,realtime}/*.go", "**/internal/kernel/{rawsys,nlbatch,rtwatch,mobyipvs}/*.go", "**/internal/hostinfo/**"]
          allow:
            - github.com/lvs-director/terraform-provider-lvs/internal/spec
            - github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys
            - github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockfilter
            - github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet
          deny:
            - pkg: github.com/lvs-director/terraform-provider-lvs
              desc: wrappers of the operating system do not know their callers
        unsafe:
          # go:linkname needs this import, too. The benchmarks have a reference thread that must not share the agent's code.
          # Windows reveals a process's arguments only through a raw pointer.
          files: ["$all", "!**/agent/kernel/rawsys/*.go", "!**/invocation/parent_windows.go", "!**/internal/tools/bench/**"]
          deny:
            - pkg: unsafe
              desc: unsafe code belongs in agent/kernel/rawsys
        test-support:
          files: ["$all", "!**/internal/{test,tools,sim,clusterstub}/**", "!$test"]
          deny:
            - pkg: github.com/lvs-director/terraform-provider-lvs/internal/test/
              desc: the product does not import test support
            - pkg: github.com/lvs-director/terraform-provider-lvs/internal/tools/
              desc: the product does not import development tools
            - pkg: github.com/lvs-director/terraform-provider-lvs/agent/sim
              desc: the product does not import the simulation
        harness:
          list-mode: lax
          files: ["**/internal/test/lab/**", "!$test"]
          allow:
            - github.com/lvs-director/terraform-provider-lvs/internal/test/testmark
            - github.com/lvs-director/terraform-provider-lvs/internal/test/lab
          deny:
            - pkg: github.com/lvs-director/terraform-provider-lvs
              desc: the harness imports neither the product nor its own users
        model-edits:
          list-mode: strict
          files: ["**/internal/test/model/edit/*.go", "!$test"]
          allow: [cmp, fmt, maps, math/rand/v2, net/netip, regexp, slices, strconv, strings, time]
        model-oracle:
          list-mode: lax
          files: ["**/internal/test/model/*.go", "**/internal/test/model/{kernelsite,backend}/*.go"]
          allow:
            - github.com/lvs-director/terraform-provider-lvs/internal/test/lab
            - github.com/lvs-director/terraform-provider-lvs/internal/test/model
            - github.com/lvs-director/terraform-provider-lvs/internal/spec
          deny:
            - pkg: github.com/lvs-director/terraform-provider-lvs
              desc: the oracle is a client, and does not share the product's idea of a served service
        exec:
          files: ["!**/agent/sandbox/**", "!**/cmd/lvs-agent/{start,evacuate}.go", "!**/internal/{test,tools}/**", "!$test"]
          deny:
            - pkg: os/exec
              desc: the daemon starts programs only through agent/sandbox
    errcheck:
      # There is nowhere to report a failure to print.
      exclude-functions: [fmt.Fprint, fmt.Fprintf, fmt.Fprintln]
    forbidigo:
      forbid:
        - pattern: ^log\.(Fatal|Panic|Print).*$
          msg: use log/slog, and return errors
        - pattern: ^spec\.(Kind)?(VRRP|VirtualServer|RealServer|CheckScript|IPVS|BGP|Anycast)
          msg: lifecycle knows no concrete kind; add a field to lifecycle.Kind
    sloglint:
      # The guide "Logs" explains each one.
      allowed-keys:
        [instance, virtual_server, real_server, check_script, anycast_address, bgp_peer, hook, from, to, priority, active_router, drain, took,
         reason, error, remedy, code, audit, kind, old, new, caller, source, request, method, path, status, doing, field,
         actual, want, drift_policy, oddity, interface, virtual_router_id, addresses, name, version, dataplane,
         revision, listener, address, tls, limit, program, pid, settings, command, writes, state, message, lines,
         within, notifications, connections, ago, bytes, partners, rule, until]
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: dot-imports
        - name: empty-block
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: exported
        - name: flag-parameter
          disabled: true
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: unreachable-code
        - name: unused-parameter
        - name: var-declaration
        - name: var-naming
  exclusions:
    rules:
      # A bare receive waits for a goroutine, and staticcheck rejects `_ = <-done`.
      - linters: [errcheck]
        source: '(^\s*|[{;] )<-\w+( \}|$)'
      - path-except: provider/internal/lifecycle/
        text: lifecycle knows no concrete kind
      - path: _test\.go
        text: lifecycle knows no concrete kind
      - path: _test\.go
        linters: [bodyclose, unparam, sloglint]

formatters:
  enable:
    - gofmt
