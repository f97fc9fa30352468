package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
)

// Track specifies how a tracked object changes the priority of an instance.
type Track struct {
	Weight int `json:"weight" minimum:"-253" maximum:"253" required:"false" doc:"above 0: added while it passes; below 0: subtracted while it fails; 0: the instance is in fault while it fails; defaults to 0, unless recommended derives it"`
	// WeightOmitted tells an omitted Weight from an explicit 0. Only a recommended instance keeps that difference.
	WeightOmitted bool `json:"-"`
	// ReplacesFault marks a derived Weight, which drops the priority to 1.
	ReplacesFault bool `json:"-"`
	Inverse       bool `json:"inverse,omitzero" required:"false" default:"false" doc:"inverts the weight: above 0, subtracted while it passes; below 0, added while it fails; 0: in fault while it passes"`
	// ProvesService is nil for the default: see Proves.
	ProvesService *bool `json:"proves_service,omitzero" required:"false" doc:"whether a director on which the tracker fails cannot serve the VIPs; defaults to true for a check script with probes or a unit, unless inverse is set"`
}

// PriorityChange returns what the tracked object adds to the priority while it passes or fails.
func (t Track) PriorityChange(passing bool) int {
	change := min(t.Weight, 0)
	if passing {
		change = max(t.Weight, 0)
	}
	if t.Inverse {
		return -change
	}
	return change
}

// trackJSON is the encoding of a Track.
type trackJSON struct {
	Weight        *int  `json:"weight,omitzero"`
	Inverse       bool  `json:"inverse,omitzero"`
	ProvesService *bool `json:"proves_service,omitzero"`
}

// MarshalJSONTo leaves an omitted weight out.
func (t Track) MarshalJSONTo(enc *jsontext.Encoder) error {
	encoded := trackJSON{Inverse: t.Inverse, ProvesService: t.ProvesService}
	if !t.WeightOmitted {
		encoded.Weight = &t.Weight
	}
	return json.MarshalEncode(enc, encoded)
}

// UnmarshalJSONFrom records whether the weight is omitted.
func (t *Track) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	var encoded trackJSON
	err := json.UnmarshalDecode(dec, &encoded)

	*t = Track{WeightOmitted: encoded.Weight == nil, Inverse: encoded.Inverse, ProvesService: encoded.ProvesService}
	if encoded.Weight != nil {
		t.Weight = *encoded.Weight
	}
	return err
}
