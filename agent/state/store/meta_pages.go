package store

import (
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"os"
)

// The layout of bbolt's two meta pages, after the page header. Fields of 4 bytes: magic, version, page size, flags. Then
// fields of 8 bytes: root, its sequence, page of the freelist, number of pages, transaction, and the FNV-1a of all that.
const (
	metaMagic    = 0xED0CDAED
	metaVersion  = 2
	metaSummed   = 56
	pageFreelist = 0x10
	// longFreelist as the count of a freelist means that the real count is the first element.
	longFreelist = 0xFFFF
)

// metaPage is one of the first two pages. bbolt alternates between them, and uses the later one whose checksum is valid.
type metaPage struct {
	freelist, pages, transaction uint64
}

// metaPages returns the meta pages with valid checksums.
func (p *pages) metaPages() []metaPage {
	var whole []metaPage
	for n := range 2 {
		text := p.data[n*p.size+pageHeader:]
		word := func(at int) uint64 { return binary.NativeEndian.Uint64(text[at:]) }
		hash := fnv.New64a()
		hash.Write(text[:metaSummed])

		magic, version := binary.NativeEndian.Uint32(text), binary.NativeEndian.Uint32(text[4:])
		if magic == metaMagic && version == metaVersion && word(metaSummed) == hash.Sum64() {
			whole = append(whole, metaPage{freelist: word(32), pages: word(40), transaction: word(48)})
		}
	}
	return whole
}

// checkLength reports a backup that is shorter than its first meta page specifies. Damage of any other kind is for verify.
func checkLength(path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	const headBytes = pageHeader + metaSummed
	if len(data) < headBytes {
		return fmt.Errorf("it has only %d bytes", len(data))
	}

	meta := data[pageHeader:]
	pageSize := uint64(binary.NativeEndian.Uint32(meta[8:]))
	pageCount := binary.NativeEndian.Uint64(meta[40:])
	want := pageSize * pageCount
	if binary.NativeEndian.Uint32(meta) == metaMagic && uint64(len(data)) < want {
		return fmt.Errorf("it has %d of %d bytes", len(data), want)
	}
	return nil
}

// checkFreelist validates the freelist, which is not part of the tree. bbolt trusts it: it would write to any page that
// a damaged freelist has.
func (p *pages) checkFreelist(m metaPage) error {
	page, err := p.page(m.freelist)
	if err != nil {
		return err
	}
	if flags := binary.NativeEndian.Uint16(page[8:]); flags != pageFreelist {
		return fmt.Errorf("the list of free pages has an unknown type: %#x", flags)
	}

	count, ids := uint64(binary.NativeEndian.Uint16(page[10:])), page[pageHeader:]
	if count == longFreelist {
		count, ids = binary.NativeEndian.Uint64(ids), ids[8:]
	}
	if count > uint64(len(ids)/8) {
		return fmt.Errorf("the list of free pages is too short for its %d entries", count)
	}

	for last := uint64(1); count > 0; count-- { // the meta pages are 0 and 1
		id := binary.NativeEndian.Uint64(ids)
		if id <= last || id >= m.pages {
			return fmt.Errorf("the list of free pages has page %d after page %d, of %d pages", id, last, m.pages)
		}
		last, ids = id, ids[8:]
	}
	return nil
}
