package httpapi

import "strings"

// entityTags is the value of If-Match or If-None-Match: *, or a list of tags (RFC 9110 §13.1). "" means that the header is absent.
type entityTags string

// hasStrong reports whether the tag is in the list of an If-Match. Weak tags (W/"…") do not count, because a proxy may
// have changed what they are for.
func (t entityTags) hasStrong(tag string) bool { return t.has(tag, false) }

// hasWeak reports whether the tag is in the list of an If-None-Match.
func (t entityTags) hasWeak(tag string) bool { return t.has(tag, true) }

func (t entityTags) has(tag string, weak bool) bool {
	rest := strings.TrimSpace(string(t))
	if rest == "*" {
		return true
	}

	for rest != "" {
		rest = strings.TrimLeft(rest, ", \t")
		opaque, isWeak := strings.CutPrefix(rest, "W/")
		if !strings.HasPrefix(opaque, `"`) {
			return false
		}

		// A tag may contain commas, so it ends only at its closing quote.
		end := strings.IndexByte(opaque[1:], '"') + 2
		if end < 2 {
			return false
		}

		isComparable := weak || !isWeak
		if isComparable && opaque[:end] == tag {
			return true
		}
		rest = opaque[end:]
	}
	return false
}
