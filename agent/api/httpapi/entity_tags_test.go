package httpapi

import "testing"

func TestEntityTags(t *testing.T) {
	t.Parallel()
	const tag = `"a,b"`
	for tags, want := range map[entityTags]struct{ strong, weak bool }{
		"":                   {false, false},
		"*":                  {true, true},
		` * `:                {true, true},
		`"a,b"`:              {true, true},
		`W/"a,b"`:            {false, true},
		`"x", "a,b"`:         {true, true},
		`"x","y" ,W/"a,b"`:   {false, true},
		`, "a,b",`:           {true, true},
		`"x"`:                {false, false},
		`a,b`:                {false, false},
		`"a,b`:               {false, false},
		`"`:                  {false, false},
		`W/`:                 {false, false},
		`"x" nonsense "a,b"`: {false, false},
	} {
		if strong, weak := tags.hasStrong(tag), tags.hasWeak(tag); strong != want.strong || weak != want.weak {
			t.Errorf("%s: strong %t, weak %t, want %v", tags, strong, weak, want)
		}
	}
}
