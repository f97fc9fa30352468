package soak

import (
	"context"
	"fmt"
)

func keysRenamed() fault {
	return fault{
		name: "keys-renamed", description: "Terraform applies a configuration whose for_each has other keys for the " +
			"same servers", hosts: []string{client}, part: "terraform",
		begin: func(ctx context.Context, s *site, _ string) error {
			return s.terraform.change(ctx, func(w *wanted) {
				other := map[string]int{}
				for _, port := range w.Keyed {
					other[fmt.Sprintf("n%d-%d", s.terraform.applies, port)] = port
				}
				w.Keyed = other
			})
		},
	}
}
