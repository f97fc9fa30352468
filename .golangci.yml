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
      # What must stay pure or independent. The layers are a table in DESIGN.md, which internal/test/doctest enforces.
      rules:
        serving-pure:
          list-mode: strict
          files: ["**/internal/serving/**", "!$test"]
          allow: [cmp, fmt, iter, maps, net/netip, reflect, slices, strings, sync, time, github.com/lvs-director/terraform-provider-lvs/internal/spec,
                  github.com/lvs-director/terraform-provider-lvs/internal/serving$,
                  github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended]
        vrrp-pure:
          list-mode: strict
          files: ["**/agent/vrrp/internal/{packet,election}/*.go", "!$test"]
          allow:
            - encoding/binary
            - net/netip
            - slices
            - time
            - github.com/lvs-director/terraform-provider-lvs/internal/inetsum
            - github.com/lvs-director/terraform-provider-lvs/internal/spec
            - github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet
        unsafe:
          # go:linkname needs this import, too. The benchmarks have a reference thread that must not share the agent's code.
          # Windows reveals a process's arguments only through a raw pointer.
          files: ["$all", "!**/agent/kernel/rawsys/*.go", "!**/invocation/parent_windows.go", "!**/internal/tools/bench/**"]
          deny:
            - pkg: unsafe
              desc: unsafe code belongs in agent/kernel/rawsys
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
        - pattern: \.(Trigger|Doubt|Recheck|Review|ReviewLeaders|Prompt|Reconfigured|Invalidate)$
          msg: name the cause to System.Wake, and list what it wakes in wakeups.go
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
      - path-except: agent/daemon/
        text: name the cause to System.Wake
      - path: agent/daemon/system/wakeups\.go
        text: name the cause to System.Wake
      - path: _test\.go
        text: lifecycle knows no concrete kind|name the cause to System.Wake
      - path: _test\.go
        linters: [bodyclose, unparam, sloglint]

formatters:
  enable:
    - gofmt
