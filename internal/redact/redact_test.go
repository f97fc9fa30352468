package redact

import (
	"encoding/base64"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestHide(t *testing.T) {
	basicAuth := func(user string) string {
		return "got Basic " + base64.StdEncoding.EncodeToString([]byte(user+":Xk29fjq8Lm"))
	}
	for name, c := range map[string]struct {
		secret     spec.Secret
		text, want string
	}{
		"whole":                {"Xk29fjq8Lm", "bad key Xk29fjq8Lm given", "bad key (secret) given"},
		"second half":          {"deploy:Xk29fjq8Lm", "bad password 'Xk29fjq8Lm'", "bad password '(secret)'"},
		"short second half":    {"deploy:p@ss", "bad password p@ss", "bad password (secret)"},
		"second line":          {"id=7\nkey=Xk29fjq8Lm\n", "bad Xk29fjq8Lm", "bad (secret)"},
		"truncated":            {"Xk29fjq8Lm", "args: 'user' 'Xk29fjq'", "args: 'user' '(secret)'"},
		"truncated to a word":  {"Xk29fjq8Lm", "args: 'user' 'Xk2'", "args: 'user' '(secret)'"},
		"truncated by OneLine": {"Xk29fjq8Lm", "bad Xk29…", "bad (secret)"},
		"last characters":      {"Xk29fjq8Lm", "key ****q8Lm expired", "key (secret) expired"},
		"short secret":         {"pw", "bad 'pw' in pwd", "bad '(secret)' in pwd"},
		"control character":    {"ab\tcd\tef", "bad ab cd ef", "bad (secret)"},
		"quoted":               {`a"b"c"d`, `got a\"b\"c\"d`, "got (secret)"},
		"in a URL":             {"a/b&c/d", "GET /?key=a%2Fb%26c%2Fd failed", "GET (secret) failed"},
		"not ASCII":            {"пароль-секрет", "bad секрет", "bad (secret)"},
		"basic auth 0":         {"Xk29fjq8Lm", basicAuth("ab"), "got Basic (secret)"},
		"basic auth 1":         {"Xk29fjq8Lm", basicAuth("abc"), "got Basic (secret)"},
		"basic auth 2":         {"Xk29fjq8Lm", basicAuth("abcd"), "got Basic (secret)"},
		"unrelated":            {"deploy:X401k1fjq8", "exit status 1: error 401", "exit status 1: error 401"},
		"no secret":            {"", "exit status 1", "exit status 1"},
	} {
		if got := Hide(c.text, c.secret); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestCutDropsWhatFollowsAPiece(t *testing.T) {
	if got := Cut("login Xk29fjq8 4c 6d failed", "deploy:Xk29fjq8Lm"); got != "login (secret)" {
		t.Errorf("got %q", got)
	}
	if got := Cut("login failed", "deploy:Xk29fjq8Lm"); got != "login failed" {
		t.Errorf("got %q", got)
	}
}

func TestNoPieceOfASecretRemains(t *testing.T) {
	const alphabet = "ABCDEFGH0123456789:/'\"\\ "
	random := rand.New(rand.NewPCG(1, 1))
	for range 1000 {
		secret := make([]byte, minPiece+random.IntN(60))
		for i := range secret {
			secret[i] = alphabet[random.IntN(len(alphabet))]
		}
		start := random.IntN(len(secret) - minPiece + 1)
		piece := secret[start : start+minPiece+random.IntN(len(secret)-start-minPiece+1)]

		if got := Hide("got x"+string(piece)+"x", spec.Secret(secret)); strings.ContainsAny(got, strings.TrimSpace(alphabet)) {
			t.Fatalf("%q of the secret %q became %q", piece, secret, got)
		}
	}
}
