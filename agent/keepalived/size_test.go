package keepalived

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// large generates several megabytes of text from repeated calls to piece.
func large(megabytes int, head string, piece func(i int) string, tail string) []byte {
	var b strings.Builder
	b.WriteString(head)
	for i := 0; b.Len() < megabytes<<20; i++ {
		b.WriteString(piece(i))
	}
	b.WriteString(tail)
	return []byte(b.String())
}

func services() []byte {
	return large(10, "", func(i int) string {
		var b strings.Builder
		fmt.Fprintf(&b, "# One of many services\nvirtual_server 10.%d.%d.%d 80 {\n  delay_loop 6\n  lb_algo wrr\n  lb_kind DR\n  protocol TCP\n", i>>16, i>>8&255, i&255)
		for k := 1; k < 5; k++ {
			fmt.Fprintf(&b, "  real_server 192.0.2.%d 80 {\n    weight %d\n    TCP_CHECK {\n      connect_timeout 3\n      retry 2 # and then it is out\n    }\n  }\n", k, k)
		}
		return b.String() + "}\n"
	}, "")
}

// Oversized input is rejected or omitted early. BenchmarkConvert measures the time for large files.
func TestOversizedInputIsRejectedOrReported(t *testing.T) {
	t.Parallel()
	times := func(n int, piece func(i int) string) string {
		var b strings.Builder
		for i := range n {
			b.WriteString(piece(i))
		}
		return b.String()
	}
	address := func(i int) string { return fmt.Sprintf("10.0.%d.%d\n", i>>8, i&255) }
	for name, tt := range map[string]struct{ text, want string }{
		"instances": {
			times(maxInstances+1, func(i int) string { return fmt.Sprintf("vrrp_instance a%d {\n}\n", i) }),
			"a.conf has 1001 instances: convert at most 1000",
		},
		"real servers": {
			"virtual_server 192.0.2.1 80 {\n" + times(maxObjects, func(i int) string { return fmt.Sprintf("real_server 10.%d.%d.%d 80\n", i>>16, i>>8&255, i&255) }) + "}",
			"100001 instances, virtual servers and real servers: convert at most 100000",
		},
		"addresses": {
			"vrrp_instance a {\nvirtual_ipaddress {\n" + times(2*spec.MaxAddresses+2, address) + "}\n}",
			"an instance can have at most 1000",
		},
		"blocks": {"vrrp_instance a {\n" + strings.Repeat("x {", maxNesting), "nested deeper than keepalived supports"},
		"words": {
			instanceOf("a", 1, times(maxSuggestions+1, func(i int) string { return fmt.Sprintf("prioritiy %d\n", i) })),
			"a.conf:507: prioritiy 500: keepalived ignores this word, which it does not know",
		},
		"the same word": {
			instanceOf("a", 1, strings.Repeat("frobnicate\n", maxPlaces+2)),
			"25, 26 and 2 more: frobnicate",
		},
	} {
		result, err := convert([]Input{{File: "a.conf"}}, [][]byte{[]byte(tt.text)}, nil)
		output := fmt.Sprint(err)
		if err == nil {
			output = strings.ReplaceAll(result.Main, "\n#  ", "") + fmt.Sprint(result.Remarks)
		}
		if !strings.Contains(output, tt.want) {
			t.Errorf("%s: want %q:\n%.2000s", name, tt.want, output)
		}
	}
}

// largeFiles returns files that each repeat one construct for megabytes.
func largeFiles() map[string][]byte {
	instance := "vrrp_instance a {\n interface eth0\n virtual_router_id 1\n virtual_ipaddress {\n 192.0.2.1/24\n"
	return map[string][]byte{
		"services":  services(),
		"words":     large(10, instance+" }\n", func(int) string { return " frobnicate the thing\n" }, "}\n"),
		"addresses": large(10, instance, func(i int) string { return fmt.Sprintf(" 10.%d.%d.%d\n", i>>16&255, i>>8&255, i&255) }, " }\n}\n"),
		"braces":    large(10, instance+" }\n}\n", func(int) string { return "x{" }, ""),
		"instances": large(10, "", func(i int) string {
			return fmt.Sprintf("vrrp_instance a%d {\n interface eth%d\n virtual_router_id 1\n}\n", i, i)
		}, ""),
		"comments": large(10, instance+" }\n}\n", func(int) string { return "# nothing ! at all\n" }, ""),
	}
}

func BenchmarkConvert(b *testing.B) {
	for name, text := range largeFiles() {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(text)))
			for b.Loop() {
				_, _ = convert([]Input{{File: "a.conf"}}, [][]byte{text}, nil) // some are rejected
			}
		})
	}
}
