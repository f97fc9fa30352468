package soak

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// writesPersist checks that acknowledged writes are stored, and rejected writes are not.
func writesPersist() rule {
	return rule{
		name: "writes", description: "every acknowledged write is there, and no refused one",
		settles: func(ctx context.Context, s *site) string {
			var wrong []string
			for _, name := range directors() {
				snapshot, err := s.directors[name].snapshot(ctx)
				if err != nil {
					return err.Error()
				}
				got := snapshot.VirtualServers[writtenService].RealServers
				for _, server := range slices.Sorted(maps.Keys(s.directors[name].weights)) {
					weight := noServer
					if object, exists := got[server]; exists {
						weight = object.Spec.Weight
					}
					may := s.directors[name].weights[server]
					if !slices.Contains(may, weight) {
						wrong = append(wrong,
							fmt.Sprintf("%s has weight %d for %s, want %v (%d: none)", name, weight, server, may,
								noServer))
						continue
					}
					s.directors[name].weights[server] = []int{weight}
				}
			}
			return strings.Join(wrong, "\n")
		},
	}
}
