package probe

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestJSONValues(t *testing.T) {
	t.Parallel()
	const response = `{"status":"up","ready":true,"load":0.50,"nothing":null,"a/b":{"~":"tilde","":"empty"},"list":[{"name":"db"},["x"]]}`
	for name, tt := range map[string]struct {
		response, at, value, want string
	}{
		"text":                    {response, "/status", "up", "passed"},
		"another text":            {response, "/status", "down", `the response has "up" at "/status", want "down"`},
		"truth":                   {response, "/ready", "true", "passed"},
		"a number":                {response, "/load", "0.50", "passed"},
		"a number in other words": {response, "/load", "0.5", `the response has "0.50" at "/load", want "0.5"`},
		"null":                    {response, "/nothing", "null", "passed"},
		"names with / and ~":      {response, "/a~1b/~0", "tilde", "passed"},
		"an empty name":           {response, "/a~1b/", "empty", "passed"},
		"in a list":               {response, "/list/0/name", "db", "passed"},
		"in a list in a list":     {response, "/list/1/0", "x", "passed"},
		"beyond a list":           {response, "/list/2", "x", `the response has nothing at "/list/2", want "x"`},
		"nowhere":                 {response, "/state", "up", `the response has nothing at "/state", want "up"`},
		"the name of a value":     {response, "/list/0", "name", `the response has "an object" at "/list/0", want "name"`},
		"a list":                  {response, "/list", "db", `the response has "a list" at "/list", want "db"`},
		"the whole":               {`"up"`, "", "up", "passed"},
		"the last of two":         {`{"a":1,"a":2}`, "/a", "2", "passed"},
		"nothing at all":          {"", "/a", "1", `the response has nothing at "/a", want "1"`},
		"no JSON":                 {"<html>", "/a", "1", "the response is not JSON: invalid character '<' at start of value"},
		"half of it":              {`{"a":1`, "/a", "1", "the response is not JSON: unexpected EOF after offset 6"},
		"too deep":                {strings.Repeat("[", 20_000), "/a", "1", "the response is not JSON: exceeded max depth"},
		"not UTF-8":               {"{\"a\":\"\xff\"}", "/a", "1", "the response is not JSON: invalid UTF-8"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := text(checkJSON(map[string]string{tt.at: tt.value}, []byte(tt.response)))
			if strings.HasPrefix(got, "the response is not JSON") {
				got = got[:min(len(got), len(tt.want))] // the rest is the position
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("reason (-want +got):\n%s", diff)
			}
		})
	}
}
