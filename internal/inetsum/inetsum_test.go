package inetsum

import "testing"

func TestChecksum(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		data string
		want uint16
	}{
		"RFC 1071 §3":          {"\x00\x01\xf2\x03\xf4\xf5\xf6\xf7", 0x220d},
		"with its checksum":    {"\x00\x01\xf2\x03\xf4\xf5\xf6\xf7\x22\x0d", 0},
		"an odd length":        {"\x00\x01\xf2", 0x0dfe},
		"a carry that carries": {"\xff\xff\xff\xff\x00\x01", 0xfffe},
	} {
		if got := Of([]byte(test.data)).Checksum(); got != test.want {
			t.Errorf("%s: %#04x, want %#04x", name, got, test.want)
		}
	}
}
