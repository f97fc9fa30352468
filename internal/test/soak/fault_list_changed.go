package soak

import "context"

func listChanged() fault {
	return fault{
		name: "list-changed", description: "Terraform applies a configuration whose count list gets a server at its head, " +
			"or loses it", hosts: []string{client}, part: "terraform",
		begin: func(ctx context.Context, s *site, _ string) error {
			return s.terraform.change(ctx, func(w *wanted) {
				if len(w.Listed) > 3 {
					w.Listed = w.Listed[1:]
				} else {
					w.Listed = append([]int{3000}, w.Listed...)
				}
			})
		},
	}
}
