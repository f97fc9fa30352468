package httpapi

import (
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/limits"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
)

const (
	// maxEntries bounds every list and map of a body, except the servers of a group.
	maxEntries = 10_000
	// maxDepth bounds the nesting of a body.
	maxDepth = 32
	// chunkSize is the unit in which a body is buffered, in bytes.
	chunkSize = 4 << 10
)

// Estimates of the memory, in bytes, that it takes to decode, validate, store and apply a body and to respond.
const (
	costPerByte  = 10
	costPerValue = 256
	// costPerObject is added for a nested object, which becomes a whole struct however few fields it sets.
	costPerObject = 512
	// costPerPathByte applies to the path of each value, because a validation error repeats the path.
	costPerPathByte = 2
	costPerServer   = 4500
)

// bodyScanner counts the JSON tokens of a body without building values from them.
type bodyScanner struct {
	source     io.Reader
	maxServers int
	memory     *limits.Reservation

	decoder       *jsontext.Decoder
	chunks        net.Buffers
	size, scanned int64 // bytes read, and bytes up to the end of the last token
	estimate      int64
	// pathLength is the length of the current path at each depth.
	pathLength [maxDepth + 1]int64
	inServers  bool
}

// scanBody reads a body to the end, or until it exceeds a limit. maxServers is 0 unless the body is a group. After a syntax
// error it returns what it has read, so that the route's decoder explains the error.
func scanBody(source io.Reader, maxServers int, memory *limits.Reservation) (net.Buffers, error) {
	s := &bodyScanner{source: source, maxServers: maxServers, memory: memory}
	s.decoder = jsontext.NewDecoder(s, jsontext.AllowDuplicateNames(true)) // detecting them would retain every name

	for {
		token, err := s.decoder.ReadToken()
		if _, invalid := errors.AsType[*jsontext.SyntacticError](err); invalid || errors.Is(err, io.EOF) {
			return s.chunks, nil
		}
		if err != nil {
			return nil, err
		}
		if p := s.count(token); p != nil {
			return nil, p
		}
	}
}

// Read feeds the decoder and keeps a copy. It bounds the length of a token, which the decoder buffers whole.
func (s *bodyScanner) Read(p []byte) (int, error) {
	if s.size-s.scanned > MaxBody {
		return 0, newProblem(http.StatusRequestEntityTooLarge,
			fmt.Sprintf("the value after byte %d is longer than %d MiB: shorten it", s.scanned, MaxBody>>20), nil)
	}

	if len(s.chunks) == 0 || len(s.chunks[len(s.chunks)-1]) == chunkSize {
		s.chunks = append(s.chunks, make([]byte, 0, chunkSize))
	}
	last := &s.chunks[len(s.chunks)-1]
	n, err := s.source.Read(p[:min(len(p), chunkSize-len(*last))])
	*last = append(*last, p[:n]...)
	s.size += int64(n)

	if rejection := s.charge(int64(n) * costPerByte); rejection != nil {
		return 0, rejection
	}
	return n, err
}

// count accounts for the token that was just read.
func (s *bodyScanner) count(token jsontext.Token) *problem.Error {
	s.scanned = s.decoder.InputOffset()
	depth := s.decoder.StackDepth()

	switch token.Kind() {
	case '}', ']':
		return nil
	case '{', '[':
		if depth > maxDepth {
			return s.reject(http.StatusBadRequest, "nested more than %d levels deep: see /v1/openapi.json", maxDepth)
		}
		s.pathLength[depth] = s.pathLength[depth-1]
		depth-- // it is an entry of its parent
	}

	container, entries := s.decoder.StackIndex(depth)
	if container == '{' {
		if entries%2 == 1 { // names and values alternate
			s.enterMember(depth, token.String())
			return nil
		}
		entries /= 2
	}

	isServer := s.inServers && depth == 2
	switch {
	case isServer && entries > int64(s.maxServers):
		return s.reject(http.StatusInsufficientStorage,
			"more than %d servers: send fewer, or raise limits.objects in agent.hcl", s.maxServers)
	case isServer:
		return s.charge(costPerServer)
	case entries > maxEntries:
		return s.reject(http.StatusRequestEntityTooLarge, "more than %d entries: send fewer", maxEntries)
	case token.Kind() == '{':
		s.estimate += costPerObject
	}
	return s.charge(costPerValue + costPerPathByte*s.pathLength[depth])
}

func (s *bodyScanner) enterMember(depth int, name string) {
	s.pathLength[depth] = s.pathLength[depth-1] + int64(len(name))
	if depth == 1 {
		s.inServers = s.maxServers > 0 && name == "servers"
	}
}

func (s *bodyScanner) charge(cost int64) *problem.Error {
	s.estimate += cost
	return s.memory.GrowTo(s.estimate)
}

// reject returns a problem about the list or map that is being read.
func (s *bodyScanner) reject(status int, format string, limit int) *problem.Error {
	where := cmp.Or(strings.TrimPrefix(string(s.decoder.StackPointer().Parent()), "/"), "the body")
	return newProblem(status, abbreviate(where)+": "+fmt.Sprintf(format, limit), nil)
}
