package store

import (
	"bytes"
	"compress/gzip"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/released"
)

// Each directory testdata/layout-LAYOUT-RELEASE has a state file that the agent of that release wrote, and in specs.json the
// objects that its API returned. They are never regenerated.

// The layouts of 0.1.0 and of the previous release.
const (
	firstReleasedLayout = 2
	lastReleasedLayout  = 7
)

func TestOpen_ReadsReleasedFilesWhole(t *testing.T) {
	t.Parallel()
	for layout := uint64(firstReleasedLayout); layout <= lastReleasedLayout; layout++ {
		directories, err := filepath.Glob(fmt.Sprintf("testdata/layout-%d-*", layout))
		if err != nil || len(directories) == 0 {
			t.Errorf("layout %d has no file in testdata: %v", layout, err)
		}
		for _, directory := range directories {
			t.Run(filepath.Base(directory), func(t *testing.T) {
				t.Parallel()
				wantOpensWhole(t, directory, layout)
			})
		}
	}
}

func wantOpensWhole(t *testing.T, directory string, layout uint64) {
	t.Helper()
	path := unpack(t, filepath.Join(directory, "state.db.gz"))
	wantLayout(t, path, layout)
	specs, stored := readTestdata(t, filepath.Join(directory, "specs.json")), storedEntries(t, path)

	for range 2 { // the second time verifies the checksum of the migrated file
		s := open(t, path)
		if err := s.Degraded(); err != nil {
			t.Fatal(err)
		}
		released.WantWhole(t, "objects", specs, encode(t, spec.NewSnapshot(s.Desired(), spec.Status{})))
		released.WantWhole(t, "entries", encode(t, stored), encode(t, loadedEntries(t, s, stored)))
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		wantLayout(t, path, lastReleasedLayout)
	}
}

// Agents are upgraded first, and a provider does not update an object with a member that it does not know.
func TestObjectsOfTheLastReleaseGainNoMember(t *testing.T) {
	t.Parallel()
	directory := fmt.Sprintf("testdata/layout-%d-%s", lastReleasedLayout, released.Version)
	s := open(t, unpack(t, filepath.Join(directory, "state.db.gz")))

	before := specMembers(t, readTestdata(t, filepath.Join(directory, "specs.json")))
	snapshot, err := spec.Encode(spec.NewSnapshot(s.Desired(), spec.Status{})) // without secrets, as in a response
	if err != nil {
		t.Fatal(err)
	}
	after := specMembers(t, snapshot)
	if len(after) == 0 {
		t.Fatal("the snapshot has no specs")
	}
	for pointer := range after {
		if !before[pointer] {
			t.Errorf("%s is new: omit it at its default", pointer)
		}
	}
}

// specMembers returns the JSON pointers of everything in the specs of a snapshot.
func specMembers(t *testing.T, snapshot []byte) map[jsontext.Pointer]bool {
	t.Helper()
	all := map[jsontext.Pointer]bool{}
	decoder := jsontext.NewDecoder(bytes.NewReader(snapshot))
	for decoder.PeekKind() != 0 {
		if _, err := decoder.ReadToken(); err != nil {
			t.Fatal(err)
		}
		if at := decoder.StackPointer(); slices.Contains(slices.Collect(at.Tokens()), "spec") {
			all[at] = true
		}
	}
	return all
}

// The released files lack the records that exist only for a while. The code of each release wrote these, with a made-up value
// in every field.
func TestReleasedRecordsOpenWhole(t *testing.T) {
	t.Parallel()
	for _, release := range released.Recorded() {
		var records map[spec.Kind]jsontext.Value
		if err := spec.Decode(readTestdata(t, "testdata/records-"+release+".json"), &records); err != nil {
			t.Fatal(err)
		}
		for kind, recorded := range records {
			change, err := spec.DecodeChange(kind, "", recorded)
			if err != nil {
				t.Errorf("%s of %s: %v", kind, release, err)
				continue
			}
			released.WantWhole(t, string(kind)+" of "+release, recorded, encode(t, change.Value))
		}
	}
}

// fileEntries are the JSON values of a state file, by bucket and key. They have what the API omits, such as secrets.
type fileEntries map[string]map[string]jsontext.Value

// storedEntries reads a file without the store. History entries are keyed by their position, and the numbers in bucketMeta
// are limited to the revision.
func storedEntries(t *testing.T, path string) fileEntries {
	t.Helper()
	db, err := bbolt.Open(path, 0, &bbolt.Options{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}

	all := fileEntries{}
	err = db.View(func(tx *bbolt.Tx) error {
		return tx.ForEach(func(name []byte, bucket *bbolt.Bucket) error {
			return bucket.ForEach(func(key, data []byte) error {
				switch {
				case bytes.Equal(name, bucketMeta) && !bytes.Equal(key, keyRevision):
				case bytes.Equal(name, bucketHistory):
					all.put(name, fmt.Sprint(len(all[string(name)])), data)
				default:
					all.put(name, string(key), data)
				}
				return nil
			})
		})
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	return all
}

// loadedEntries returns what the store has made of the stored entries, encoded again.
func loadedEntries(t *testing.T, s *Store, stored fileEntries) fileEntries {
	t.Helper()
	all, desired := fileEntries{}, s.Desired()
	all.put(bucketMeta, string(keyRevision), encode(t, desired.Revision))
	for _, kind := range spec.StoredKinds() {
		for key := range stored[string(kind)] {
			all.put([]byte(kind), key, encode(t, desired.Restoring(kind, key).Value))
		}
	}
	for name, data := range s.ledgers {
		all.put(bucketLedger, name, data)
	}

	history, historyErr := s.History(spec.HistoryFilter{Limit: maxHistoryInMemory})
	pending, pendingErr := NotificationsOf(s).Notifications()
	if err := errors.Join(historyErr, pendingErr); err != nil {
		t.Fatal(err)
	}
	for i, entry := range history.Entries {
		all.put(bucketHistory, fmt.Sprint(i), encode(t, entry))
	}
	for hook, notifications := range pending {
		for _, n := range notifications {
			all.put(bucketNotifications, string(notificationKey(hook, n)), encode(t, n))
		}
	}
	return all
}

func (e fileEntries) put(bucket []byte, key string, data []byte) {
	if e[string(bucket)] == nil {
		e[string(bucket)] = map[string]jsontext.Value{}
	}
	e[string(bucket)][key] = bytes.Clone(data)
}

func wantLayout(t *testing.T, path string, want uint64) {
	t.Helper()
	if got, err := LayoutOf(path); err != nil || got != want {
		t.Fatalf("layout %d, %v, want %d", got, err, want)
	}
}

// unpack returns the path of an uncompressed copy.
func unpack(t *testing.T, archive string) (path string) {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(readTestdata(t, archive)))
	if err != nil {
		t.Fatal(err)
	}
	path = filepath.Join(t.TempDir(), "state.db")
	data, err := io.ReadAll(r)
	if err := errors.Join(err, os.WriteFile(path, data, 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}

func readTestdata(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func encode[T any](t *testing.T, v T) []byte {
	t.Helper()
	data, err := spec.EncodeWithSecrets(v)
	if err != nil {
		t.Fatal(err)
	}
	return data
}
