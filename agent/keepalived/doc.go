// Package keepalived turns keepalived.conf into a Terraform configuration of the provider.
//
// Each step has files of its own:
//
//   - source.go, includes.go, lines.go, variables.go and repeat.go turn the files into lines, and foreign.go rejects other formats;
//   - statement.go makes a tree of statements of the lines;
//   - director.go and the tables of keywords, *_words.go, make the objects of one director of these; number.go,
//     routes.go and tracking.go follow keepalived's rules for numbers, routes and trackers;
//   - complete_*.go fills in what keepalived decides when it has read everything;
//   - configuration.go and merge_*.go make one configuration of the objects of all directors;
//   - write.go and hcl.go write it.
//
// Whatever is not carried over leaves a Remark.
//
// It reads the files that it is given and those that they include. It knows no agent, kernel or network.
package keepalived
