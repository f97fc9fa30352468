package httpapi

import (
	"bufio"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"io"
	"strconv"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// writeBuffer saves system calls on large responses, which would otherwise be written 4 KiB at a time.
const writeBuffer = 64 << 10

var writeBuffers = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, writeBuffer) }}

func encodeResponse(w io.Writer, v any) error {
	options := []json.Options{json.Deterministic(true)}
	if response, omits := v.(withoutTraffic); omits {
		v = response.body
		options = append(options, json.WithMarshalers(json.MarshalToFunc(func(e *jsontext.Encoder, _ *spec.Traffic) error {
			return errors.Join(e.WriteToken(jsontext.BeginObject), e.WriteToken(jsontext.EndObject))
		})))
	}
	out := writeBuffers.Get().(*bufio.Writer)
	defer writeBuffers.Put(out)
	out.Reset(w)
	return errors.Join(json.MarshalWrite(out, v, options...), out.Flush())
}

// withoutTraffic is encoded with empty traffic objects. The statuses cannot be modified, because requests share them.
type withoutTraffic struct{ body any }

// omitTraffic is a huma.Transformer.
func omitTraffic(c huma.Context, _ string, v any) (any, error) {
	switch v.(type) {
	case spec.Status, spec.Cluster:
		if omit, _ := strconv.ParseBool(c.Query("omit_traffic")); omit { // huma has validated it
			return withoutTraffic{v}, nil
		}
	}
	return v, nil
}
