package keepalived

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// bounds describes how keepalived reads an integer. It is always decimal: 010 is 10, and 0x10 is 0 with trailing text.
type bounds struct {
	low, high int
	// limit is the largest value that an agent supports, if that is less than high.
	limit int
	// strict is set if trailing text makes the value invalid. Otherwise keepalived uses the leading digits.
	strict bool
	// resets is set if an invalid value selects fallback. Otherwise the statement has no effect.
	resets   bool
	fallback int
}

const (
	maxUnsigned = math.MaxUint32
	// maxSeconds is the longest time that fits into keepalived's 32-bit microsecond counters.
	maxSeconds = maxUnsigned / 1_000_000
)

// leadingInteger returns the integer at the start of a text, or 0, and the rest of the text.
func leadingInteger(text string) (n int, rest string) {
	digits := text
	if strings.HasPrefix(text, "+") || strings.HasPrefix(text, "-") {
		digits = text[1:]
	}

	rest = strings.TrimLeft(digits, "0123456789")
	if rest == digits {
		return 0, text
	}
	n, _ = strconv.Atoi(text[:len(text)-len(rest)]) // an overflow saturates, and is then out of every range
	return n, rest
}

// read returns the value that keepalived uses, and whether the statement has an effect.
func (b bounds) read(to remarkTarget, s *statement, text string) (int, bool) {
	n, rest := leadingInteger(text)
	rejectsRest := b.strict && rest != ""
	invalid := n < b.low || n > b.high || rejectsRest
	misleading := rest == text || strings.ContainsAny(rest, "0123456789") // no leading digits, or more digits after them

	switch {
	case invalid && b.resets:
		to.list().todo(s, "keepalived uses %d: %q is not an integer from %d to %d", b.fallback, text, b.low, b.high)
		return b.fallback, true
	case invalid:
		to.list().todo(s, "keepalived ignores %q: it is not an integer from %d to %d", text, b.low, b.high)
		return 0, false
	case b.limit > 0 && n > b.limit:
		to.list().differ(s, "%d exceeds the maximum of an agent: %d is used", n, b.limit)
		return b.limit, true
	case rest != "" && misleading:
		to.list().todo(s, "keepalived reads %q as %d, which is used here: check that this is intended", text, n)
	case rest != "":
		to.list().note(s, "keepalived reads %q as %d", text, n)
	}
	return n, true
}

// number returns a parser for an integer.
func number[T remarkTarget](b bounds, set func(to T, n int)) func(T, *statement) {
	return value(func(to T, s *statement, value string) {
		if n, ok := b.read(to, s, value); ok {
			replace(to, s)
			set(to, n)
		}
	})
}

// wholeSeconds returns a parser for a duration in whole seconds.
func wholeSeconds[T remarkTarget](b bounds, set func(to T, d spec.Duration)) func(T, *statement) {
	return number(b, func(to T, n int) { set(to, spec.Duration(time.Duration(n)*time.Second)) })
}

// span is the range of a time that may have a fraction.
type span struct{ low, high time.Duration }

var (
	anyTime      = span{0, 1e9 * time.Second}
	positiveTime = span{time.Microsecond, anyTime.high}
)

var leadingDecimal = regexp.MustCompile(`^\+?[0-9]*\.?[0-9]*`)

// read returns a time in seconds, and whether keepalived accepts it. With trailing text, as in 3s, keepalived takes the
// digits for microseconds. No configuration intends that, so the result is in seconds, with a TODO.
func (p span) read(to remarkTarget, s *statement, text string) (spec.Duration, bool) {
	digits := leadingDecimal.FindString(text)
	n, _ := strconv.ParseFloat(digits, 64) // 0 without a digit, as in keepalived
	written := time.Duration(math.Round(min(n, 2e9)*1e6)) * time.Microsecond
	actual := written
	if digits != text {
		micro, _ := leadingInteger(strings.Replace(digits, ".", "", 1))
		actual = time.Duration(min(micro, 2e15)) * time.Microsecond
	}

	if actual > p.high && p.high == anyTime.high {
		to.list().differ(s, "omitted: %q exceeds the maximum of an agent", text)
		return 0, false
	}
	if strings.HasPrefix(text, "-") || actual < p.low || actual > p.high {
		to.list().todo(s, "keepalived ignores %q: it is not a valid number of seconds", text)
		return 0, false
	}
	if digits != text {
		to.list().differ(s, "keepalived reads %q as %d microseconds because of the trailing text: %s is used here", text, actual.Microseconds(), written)
	}
	return spec.Duration(written), true
}

// seconds returns a parser for a duration in fractional seconds.
func seconds[T remarkTarget](p span, set func(to T, d spec.Duration)) func(T, *statement) {
	return value(func(to T, s *statement, value string) {
		if d, ok := p.read(to, s, value); ok {
			replace(to, s)
			set(to, d)
		}
	})
}

// scriptSeconds returns a parser for the interval or timeout of a vrrp_script. keepalived 2.2.7 reads an integer, 2.4 also a
// fraction.
func scriptSeconds(set func(v *script, d spec.Duration)) func(*script, *statement) {
	whole := wholeSeconds(bounds{high: maxSeconds}, func(v *script, d spec.Duration) { set(v, max(d, spec.Duration(time.Second))) })
	return func(v *script, s *statement) {
		text := s.word(1)
		n, err := strconv.ParseFloat(text, 64)
		isDecimal := err == nil && leadingDecimal.FindString(text) == text
		if !isDecimal || n == math.Trunc(n) || n > maxSeconds {
			whole(v, s)
			return
		}

		replace(v, s)
		set(v, spec.Duration(time.Duration(math.Round(n*1000))*time.Millisecond))
		v.differ(s, "keepalived 2.2.7 drops the fraction and uses %ds; the fraction counts here, as in keepalived 2.4", max(1, int(n)))
	}
}

// portOf reads the port of a server, where 0 and none are the same.
func portOf(to remarkTarget, s *statement, text string) (int, bool) {
	if strings.Trim(text, "0") == "" {
		return 0, true
	}
	return bounds{low: 1, high: math.MaxUint16}.read(to, s, text)
}

// markOf reads the firewall mark of a service.
func markOf(to remarkTarget, s *statement, text string) (int64, bool) {
	n, ok := bounds{low: 1, high: maxUnsigned}.read(to, s, text)
	return int64(n), ok
}
