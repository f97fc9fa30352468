// Package keepalived converts keepalived.conf to a Terraform configuration for the provider.
//
// Each step has its own files:
//
//   - source.go, includes.go, lines.go, variables.go and repeat.go expand the files into lines, and foreign.go rejects
//     other formats;
//   - statement.go parses the lines into a tree of statements;
//   - director.go and the keyword tables, *_words.go, build the objects of one director; number.go, routes.go and
//     tracking.go follow keepalived's rules for numbers, routes and trackers;
//   - complete_*.go fills in the values that keepalived derives after parsing;
//   - configuration.go and merge_*.go merge the objects of all directors into one configuration;
//   - read_scripts.go finds the lines of scripts that behave differently under an agent;
//   - write.go and hcl.go write it.
//
// Anything that cannot be converted produces a Remark.
//
// The package reads only the given files, their includes and their scripts. It does not access an agent, the kernel or the network.
package keepalived
