# The Go toolchain of every target. Included by the GNUmakefile.

PATCHED_GO := $(shell cat internal/version/patched-go)

# Nothing is downloaded for goals that need no Go, after a parent make has failed to, or if the caller has chosen a toolchain.
# GOTOOLCHAIN in the environment is not a choice: the official images set it to "local", which also disables a toolchain line
# in go.mod.
GO_GOALS  := $(filter-out help help-all clean,$(MAKECMDGOALS))
CHOSEN_GO := $(findstring command line,$(origin GOTOOLCHAIN))
ifneq ($(GO_GOALS),)
ifeq ($(CHOSEN_GO)$(LVS_UNPATCHED_GO),)
SELECTED_GO := $(shell GO='$(GO)' internal/tools/select-go $(PATCHED_GO))
endif
endif

ifneq ($(SELECTED_GO),)
export GOTOOLCHAIN := $(SELECTED_GO)
endif
ifeq ($(SELECTED_GO),local)
export LVS_UNPATCHED_GO := 1
endif

# What is distributed to other hosts depends on this target.
.PHONY: patched-go
patched-go:
	@if [ -n '$(LVS_UNPATCHED_GO)' ] && [ -z '$(CHOSEN_GO)' ]; then \
	  echo 'error: packages, images, mirrors and releases require a Go version with the latest security fixes.' \
	    'Install $(lastword $(PATCHED_GO)) from https://go.dev/dl/, or set GOPROXY to a proxy that serves it.' \
	    'If your distribution has backported the fixes, add GOTOOLCHAIN=local to the arguments of make.' >&2; exit 1; fi

GO_HOST   := $(shell GOTOOLCHAIN=local GOEXPERIMENT= $(GO) -C / env GOHOSTOS GOHOSTARCH 2>/dev/null)
HOST_OS   := $(word 1,$(GO_HOST))
HOST_ARCH := $(word 2,$(GO_HOST))

# These targets ignore the caller's Go settings: their tools must run on this host, and their products on any CPU.
REPRODUCIBLE := packages container install mirror release release-check release-sample
$(REPRODUCIBLE): export GOOS := $(HOST_OS)
$(REPRODUCIBLE): export GOARCH := $(HOST_ARCH)
$(REPRODUCIBLE): export GOAMD64 := v1
$(REPRODUCIBLE): export GOARM64 := v8.0
$(REPRODUCIBLE): export GOEXPERIMENT :=
$(REPRODUCIBLE): export GOFIPS140 := off
$(REPRODUCIBLE): export GOWORK := off
