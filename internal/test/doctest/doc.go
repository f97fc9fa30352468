// Package doctest checks the documentation against the repository: links resolve, named files exist, and DESIGN.md lists
// every group of packages.
package doctest
