package store

import (
	"bytes"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"strconv"

	"go.etcd.io/bbolt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// checksum is the XOR of the hashes of all entries in a file. It can be updated incrementally, and detects entries that were
// lost, altered or added externally.
type checksum [sha256.Size]byte

// toggle adds an entry, or removes it again.
func (c *checksum) toggle(bucket, key, value []byte) {
	entry := make([]byte, 0, 1024) // on the stack; most entries fit
	for _, part := range [][]byte{bucket, key, value} {
		entry = append(binary.BigEndian.AppendUint64(entry, uint64(len(part))), part...)
	}
	hash := sha256.Sum256(entry)
	subtle.XORBytes(c[:], c[:], hash[:])
}

// writer writes entries of a transaction and keeps the checksum.
type writer struct {
	tx  *bbolt.Tx
	sum checksum
}

func inTransaction(db *bbolt.DB, f func(*writer) error) error {
	return db.Update(func(tx *bbolt.Tx) error {
		w := &writer{tx: tx}
		meta := tx.Bucket(bucketMeta)
		copy(w.sum[:], meta.Get(keyChecksum))
		if err := f(w); err != nil {
			return err
		}
		return meta.Put(keyChecksum, w.sum[:])
	})
}

// change writes or deletes an object.
func (w *writer) change(c spec.Change) error {
	if c.Value == nil {
		return w.put([]byte(c.Kind), []byte(c.Key), nil)
	}
	data, err := spec.EncodeWithSecrets(c.Value) // only its owner can read the file
	if err != nil {
		return err
	}
	return w.put([]byte(c.Kind), []byte(c.Key), data)
}

func (w *writer) putNumber(key []byte, n uint64) error {
	return w.put(bucketMeta, key, strconv.AppendUint(nil, n, 10))
}

// put writes an entry; a nil value deletes it.
func (w *writer) put(bucket, key, value []byte) error {
	b := w.tx.Bucket(bucket)
	if b == nil {
		return fmt.Errorf("the file has no room for a %s", bucket)
	}
	if before := b.Get(key); before != nil {
		w.sum.toggle(bucket, key, before)
	}
	if value == nil {
		return b.Delete(key)
	}
	w.sum.toggle(bucket, key, value)
	return b.Put(key, value)
}

// putAll writes several entries to a bucket. A nil value deletes its key.
func (w *writer) putAll(bucket []byte, all map[string][]byte) error {
	for key, value := range all {
		if err := w.put(bucket, []byte(key), value); err != nil {
			return err
		}
	}
	return nil
}

// replaceAll makes these entries the only ones in a bucket.
func (w *writer) replaceAll(bucket []byte, all map[string][]byte) error {
	changes := map[string][]byte{}
	for key := range entries(w.tx, bucket) {
		changes[key] = nil
	}
	maps.Copy(changes, all)
	return w.putAll(bucket, changes)
}

// number reads a number from the meta bucket. A missing key is 0.
func number(tx *bbolt.Tx, key []byte) (uint64, error) {
	data := tx.Bucket(bucketMeta).Get(key)
	if data == nil {
		return 0, nil
	}
	n, err := strconv.ParseUint(string(data), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", key, err)
	}
	return n, nil
}

// sum computes the checksum of what is in a file.
func sum(tx *bbolt.Tx) (checksum, error) {
	var c checksum
	err := tx.ForEach(func(bucket []byte, b *bbolt.Bucket) error {
		meta := bytes.Equal(bucket, bucketMeta)
		return b.ForEach(func(key, value []byte) error {
			if value == nil {
				return errors.New("a bucket inside another")
			}
			if !meta || !bytes.Equal(key, keyChecksum) {
				c.toggle(bucket, key, value)
			}
			return nil
		})
	})
	return c, err
}
