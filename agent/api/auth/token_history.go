package auth

import (
	"bytes"
	"encoding/hex"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"regexp"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/newfile"
)

const (
	// maxTokenHistory bounds the records of a history. It is more than a file of maxTokenFile bytes produces.
	maxTokenHistory = 1 << 16
	// maxZoneOffset is how far the easternmost time zone is ahead of UTC.
	maxZoneOffset = 14 * time.Hour
)

// generatedToken matches 128 bits or more in hexadecimal, base32 or base64, which is no plausible name.
var generatedToken = regexp.MustCompile(`^([0-9a-fA-F-]{32,}|[A-Z2-7]{26,}|[A-Za-z0-9+/]{32,}=*|[A-Za-z0-9+/]{22,}=+)$`)

// plausibleName matches words and small numbers with separators, such as k8s-production2 or DeployPipeline.
var plausibleName = regexp.MustCompile(`^((([A-Z]?[a-z]{2,})+[A-Z]?[a-z]?|[A-Z]+|[a-z0-9]{0,3})[0-9]{0,4}([-_.@:/]|$))+$`)

// tokenHistory recognizes truncated lines by what earlier versions of the token file contained. Syntax is not enough: a
// line cut before its expiry is a valid entry, and a line cut to its name is a valid bare token.
//
// Records outlive their lines, until prune drops all of them. The lock of the token file's cache guards the history.
type tokenHistory struct {
	Names map[string]bool `json:"names"`
	// Expiring has the hashes of the tokens whose latest entry had an expiry.
	Expiring map[string]bool `json:"expiring"`

	bare    map[string]bool // secrets, so never saved
	changed bool            // since the last save
	failing bool            // the last save failed
}

func newTokenHistory() *tokenHistory {
	return &tokenHistory{Names: map[string]bool{}, Expiring: map[string]bool{}, bare: map[string]bool{}}
}

// admit records the entry parsed from a line and returns what it may grant. It fails if the line looks truncated.
func (h *tokenHistory) admit(line string, entry token) (token, error) {
	fields := strings.Fields(line)
	if len(fields) == 1 {
		return entry, h.admitBare(line, fields[0])
	}

	hash := hex.EncodeToString(entry.hash[:])
	expires := !entry.expires.IsZero()

	// Only a last line without a newline can have been cut short.
	if !isTerminated(line) {
		lastWord := fields[len(fields)-1]
		endsInSpace := !strings.HasSuffix(line, lastWord)

		expectsExpiry := h.Expiring[hash] || endsInSpace
		if expectsExpiry && !expires {
			return token{}, errors.New("the last line appears to be truncated before its expiry: restore the expiry, or end " +
				"the line with a newline if the token should never expire")
		}

		// A date may have lost its time and zone, so the earliest time that it could have meant applies.
		endsInDate := expires && !endsInSpace && len(lastWord) == len(time.DateOnly)
		if endsInDate {
			entry.expires = entry.expires.Add(-maxZoneOffset)
		}
	}

	isRecorded := h.Names[entry.name] && h.Expiring[hash] == expires
	if !isRecorded {
		h.Names[strings.Clone(entry.name)] = true
		h.Expiring[hash] = expires
		h.changed = true
	}
	return entry, nil
}

// admitBare records a line that is a single word. It fails if the word may be something other than a whole token.
func (h *tokenHistory) admitBare(line, word string) error {
	if h.Names[word] {
		return errors.New("the line has only the name of a token: write NAME SCOPE sha256:HEX")
	}

	isKnownComplete := isTerminated(line) || h.bare[word]
	if !isKnownComplete && h.mayBeFragment(word) {
		return errors.New("the last line is a single word without a newline and may be truncated: write NAME SCOPE " +
			"sha256:HEX, or add a newline if the word is the token")
	}

	h.bare[strings.Clone(word)] = true
	return nil
}

// mayBeFragment reports whether a word could be a name, or the beginning of a known name or token.
func (h *tokenHistory) mayBeFragment(word string) bool {
	return !h.looksRandom(word) || hasKeyWithPrefix(h.Names, word) || hasKeyWithPrefix(h.bare, word)
}

func (h *tokenHistory) looksRandom(word string) bool {
	if generatedToken.MatchString(word) {
		return true
	}

	// A file that never had names may hold any generated password, as provisioning tools write them.
	return len(h.Names) == 0 && len(word) >= minBareToken && !plausibleName.MatchString(word)
}

func isTerminated(line string) bool {
	return strings.HasSuffix(line, "\n") || strings.HasSuffix(line, "\r")
}

func hasKeyWithPrefix(set map[string]bool, prefix string) bool {
	for key := range set {
		if strings.HasPrefix(key, prefix) {
			return true
		}
	}
	return false
}

// prune empties a history that has outgrown its bound.
func (h *tokenHistory) prune() {
	if len(h.Names)+len(h.Expiring)+len(h.bare) > maxTokenHistory {
		*h = *newTokenHistory()
	}
}

// loadTokenHistory reads a saved history. Without a usable file, the history starts empty.
func loadTokenHistory(path string, log *slog.Logger) *tokenHistory {
	var saved tokenHistory
	data, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(data, &saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot read the token history; rebuilding it from the token file", "path", path, "error", err)
	}

	h := newTokenHistory()
	maps.Copy(h.Names, saved.Names)
	maps.Copy(h.Expiring, saved.Expiring)
	return h
}

// save writes a changed history. A failure, such as a full disk, must not lock clients out, so it is only logged.
func (h *tokenHistory) save(path string, log *slog.Logger) {
	if path == "" || !h.changed {
		return
	}

	err := h.writeFile(path)
	if err != nil && !h.failing {
		log.Warn("cannot save the token history", "path", path, "error", err)
	}

	// After a failure the history stays changed, so the next load tries again.
	h.failing = err != nil
	h.changed = h.failing
}

// writeFile writes the history, unless the file already has the same content.
func (h *tokenHistory) writeFile(path string) error {
	data, err := json.Marshal(h, json.Deterministic(true), jsontext.AllowInvalidUTF8(true))
	if err != nil {
		return err
	}
	if stored, _ := os.ReadFile(path); bytes.Equal(stored, data) {
		return nil
	}

	err = newfile.Replace(path, data)
	if errors.Is(err, fs.ErrNotExist) {
		return newfile.Create(path, data)
	}
	return err
}
