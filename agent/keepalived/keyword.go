package keepalived

import (
	"maps"
	"slices"
	"strings"

	"github.com/agext/levenshtein"
)

// remarkTarget is an object that remarks belong to.
type remarkTarget interface{ list() *remarks }

func (r *remarks) list() *remarks { return r }

// keyword describes how a keepalived keyword in one kind of block is converted. One of take, idle and lost is set.
type keyword[T remarkTarget] struct {
	name string
	also []string // alternative spellings
	// take converts the statement.
	take func(to T, s *statement)
	// idle explains why the keyword needs no conversion.
	idle string
	// lost marks the keyword as unsupported, and describes the alternative.
	lost string
	// here names the equivalent setting, for suggestions after a typo.
	here string
	// number identifies the keyword within its block.
	number int
}

// vocabulary is the set of keywords in one kind of block.
type vocabulary[T remarkTarget] map[string]keyword[T]

// index maps each keyword to the blocks that accept it, and to its equivalent setting.
type index struct {
	blocks map[string][]string
	here   map[string]string
	// suggestions counts the searches for spelling suggestions.
	suggestions int
}

// maxSuggestions limits the searches for spelling suggestions. A file with more unknown words has a bigger problem than typos.
const maxSuggestions = 500

// words builds a vocabulary and adds it to the index.
func words[T remarkTarget](all *index, block string, list ...keyword[T]) vocabulary[T] {
	v := vocabulary[T]{}
	for i, k := range list {
		k.number = i
		for _, name := range append([]string{k.name}, k.also...) {
			v[name] = k
			all.blocks[name] = append(all.blocks[name], block)
			if k.here != "" {
				all.here[name] = k.here
			}
		}
	}
	return v
}

func (v vocabulary[T]) names() []string { return slices.Sorted(maps.Keys(v)) }

// read dispatches each statement of a block to its keyword.
func (v vocabulary[T]) read(all *index, to T, body []*statement) {
	var seen [maxKeywords]bool
	for i, s := range body {
		k, known := v[s.words[0]]
		if known && seen[k.number] {
			s.before = v.last(k.number, body[:i])
		}
		seen[k.number] = seen[k.number] || known

		switch {
		case !known && obsoleteKeywords[s.words[0]]:
			to.list().idle(s, "keepalived no longer supports this word, and ignores it")
		case !known && strings.HasPrefix(s.words[0], "//"):
			to.list().idle(s, "keepalived ignores it: a comment begins with # or !")
		case !known && s.words[0] == "nb_get_retry":
			to.list().note(s, "keepalived reads it only in HTTP_GET and SSL_GET, so it has no effect: for more retries, raise fall")
		case !known:
			to.list().todo(s, "%s", all.unknown(s.words[0], v.names))
		case k.take != nil:
			s.read = true
			k.take(to, s)
		case k.lost != "":
			to.list().differ(s, "%s", k.lost)
		default:
			to.list().idle(s, "%s", k.idle)
		}
	}
}

// maxKeywords is more than any block has.
const maxKeywords = 256

// last returns the last statement with a keyword.
func (v vocabulary[T]) last(number int, body []*statement) *statement {
	for _, s := range slices.Backward(body) {
		if k, known := v[s.words[0]]; known && k.number == number {
			return s
		}
	}
	return nil
}

// replace adds a remark if s overrides an earlier statement with the same single-valued keyword.
func replace(to remarkTarget, s *statement) {
	s.counts = true
	if s.before != nil && s.before.counts {
		to.list().note(s.before, "it is repeated, and the later one applies")
	}
}

// obsoleteKeywords lists obsolete keywords that still appear in files.
var obsoleteKeywords = map[string]bool{"lvs_id": true, "nat_mask": true}

// unknown returns the remark for a keyword that is unknown in a block, with a suggestion if there is one.
func (x *index) unknown(word string, names func() []string) string {
	const ignored = "keepalived ignores this word"
	if blocks := x.blocks[word]; len(blocks) > 0 {
		slices.Sort(blocks)
		return ignored + " here: it belongs in " + strings.Join(slices.Compact(blocks), ", ")
	}

	x.suggestions++
	if x.suggestions > maxSuggestions {
		return ignored + ", which it does not know"
	}

	candidate := closest(word, names())
	if candidate == "" {
		candidate = closest(word, slices.Sorted(maps.Keys(x.blocks)))
	}
	if candidate == "" {
		return ignored + ", which it does not know"
	}

	if job := x.here[candidate]; job != "" {
		return ignored + ": " + candidate + " was probably intended, which is " + job + " here"
	}
	return ignored + ": " + candidate + " was probably intended"
}

// closest returns the most similar word in list, or "". It tolerates a transposition, or edits to a quarter of the letters.
func closest(word string, list []string) string {
	best, candidate := len(word)/4+1, ""
	if len(word) > 4 {
		best = max(best, 3)
	}
	if len(word) > 64 {
		return ""
	}

	for _, one := range list {
		if d := len(one) - len(word); d >= best || -d >= best {
			continue // the difference in length is already too large
		}
		if d := levenshtein.Distance(strings.ToLower(word), strings.ToLower(one), nil); d < best {
			best, candidate = d, one
		}
	}
	return candidate
}

// argument returns a parser for a keyword with a single argument.
func argument[T remarkTarget](set func(to T, s *statement, value string)) func(T, *statement) {
	return value(func(to T, s *statement, value string) {
		replace(to, s)
		set(to, s, value)
	})
}

// value returns a parser that reads one value and reports any extra ones.
func value[T remarkTarget](set func(to T, s *statement, value string)) func(T, *statement) {
	return valueWithOptions(func(to T, s *statement, value string) {
		if len(s.words) > 2 {
			to.list().note(s, "keepalived reads only the first value")
		}
		set(to, s, value)
	})
}

// valueWithOptions returns a parser that reads one value and leaves the remaining words to set.
func valueWithOptions[T remarkTarget](set func(to T, s *statement, value string)) func(T, *statement) {
	return func(to T, s *statement) {
		if len(s.words) < 2 {
			to.list().todo(s, "it has no value: keepalived ignores it")
			return
		}
		set(to, s, s.words[1])
	}
}

// isTrue reads a boolean. A keyword without a value is true.
func isTrue(s *statement) bool {
	return !slices.Contains([]string{"false", "off", "no"}, s.word(1))
}

// boolean returns a parser for a keyword with an optional boolean. keepalived accepts only the lowercase spellings.
func boolean[T remarkTarget](set func(to T, s *statement, on bool)) func(T, *statement) {
	return func(to T, s *statement) {
		if isTrue(s) && !slices.Contains([]string{"", "true", "on", "yes"}, s.word(1)) {
			to.list().todo(s, "keepalived ignores it: the value must be true, on, yes, false, off or no")
			return
		}
		replace(to, s)
		set(to, s, isTrue(s))
	}
}

// once wraps the parser of a keyword for which keepalived uses only the first valid statement.
func once[T remarkTarget](isSet func(T) bool, take func(T, *statement)) func(T, *statement) {
	return func(to T, s *statement) {
		if isSet(to) {
			to.list().todo(s, "keepalived ignores it: only the first %s counts", s.words[0])
			return
		}
		take(to, s)
	}
}
