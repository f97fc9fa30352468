package spec

import "testing"

func TestValidateTrackedFile(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		script CheckScript
		valid  bool
	}{
		"absolute":       {CheckScript{File: "/run/a b"}, true},
		"relative":       {CheckScript{File: "down"}, false},
		"not canonical":  {CheckScript{File: "/run/../down"}, false},
		"root":           {CheckScript{File: "/"}, false},
		"newline":        {CheckScript{File: "/run/down\n"}, false},
		"with a command": {CheckScript{File: "/run/down", Command: []string{"/bin/true"}}, false},
		"with content":   {CheckScript{File: "/run/down", Content: "#!/bin/sh"}, false},
		"with a process": {CheckScript{File: "/run/down", Processes: Processes{Process: "haproxy"}}, false},
	} {
		v := tt.script
		v.Interval, v.Timeout, v.Rise, v.Fall = DefaultCheckScript().Interval, 1, 1, 1
		if errs := v.Validate(); tt.valid && errs != nil || !tt.valid && (len(errs) != 1 || errs[0].Pointer != "/file") {
			t.Errorf("%s: %v", name, errs)
		}
	}
}
