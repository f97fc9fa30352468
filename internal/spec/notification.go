package spec

import (
	"fmt"
	"slices"
	"strings"
)

// Notification is an event for a hook.
type Notification struct {
	Director string `json:"director" doc:"name of the director that it happened on"`
	Event    Event  `json:"event"`
	// SyncGroup is the sync group of the VRRP instance.
	SyncGroup string `json:"sync_group,omitempty"`
	// Lost counts the notifications before this one that the hook was never given.
	Lost uint64 `json:"lost,omitzero" doc:"number of notifications that were dropped before this one"`
}

// HookID identifies a hook: the object that it belongs to, and its name in notify.
type HookID struct {
	Kind   Kind
	Object string
	Name   string
}

// String returns kind, object and name: vrrp_instance/web/pager.
func (id HookID) String() string { return string(id.Kind) + "/" + id.Object + "/" + id.Name }

// ParseHookID reads what String writes.
func ParseHookID(s string) (HookID, error) {
	parts := strings.Split(s, "/")
	if len(parts) != 3 {
		return HookID{}, fmt.Errorf("%q does not name a hook: write KIND/OBJECT/HOOK, for example vrrp_instance/web/pager", s)
	}
	return HookID{Kind: Kind(parts[0]), Object: parts[1], Name: parts[2]}, nil
}

// Hook returns the hook of that id.
func (d Desired) Hook(id HookID) (Hook, bool) {
	v, ok := d.Hooks(id.Kind, id.Object)[id.Name]
	return v, ok
}

// HooksFor returns the hooks that want an event.
func (d Desired) HooksFor(e Event) []HookID {
	switch {
	case e.Type == EventLost:
		// The lost events may have been about any object of the kind.
		return slices.DeleteFunc(d.AllHooks(), func(id HookID) bool {
			hook := d.Hooks(id.Kind, id.Object)[id.Name]
			otherKind := e.Kind != "" && e.Kind != id.Kind
			return otherKind || !hook.Wants(e)
		})
	case e.Kind == KindRealServer:
		return d.hooksFor(e, KindVirtualServer, e.Name)
	}
	return d.hooksFor(e, e.Kind, e.Name)
}

func (d Desired) hooksFor(e Event, kind Kind, object string) []HookID {
	var all []HookID
	for name, v := range d.Hooks(kind, object) {
		if v.Wants(e) {
			all = append(all, HookID{Kind: kind, Object: object, Name: name})
		}
	}
	return all
}

// AllHooks returns the hooks of all objects.
func (d Desired) AllHooks() (all []HookID) {
	for _, k := range kinds {
		if k.hooks == nil {
			continue
		}
		for _, object := range k.Keys(d) {
			for name := range k.hooks(d, object) {
				all = append(all, HookID{Kind: k.Kind, Object: object, Name: name})
			}
		}
	}
	return all
}

// Hooks returns the hooks of an object by name.
func (d Desired) Hooks(kind Kind, object string) map[string]Hook {
	if k := kind.info(); k != nil && k.hooks != nil {
		return k.hooks(d, object)
	}
	return nil
}

// HookStatus counts successes and failures of a hook since the agent was started.
type HookStatus struct {
	Waiting   int    `json:"waiting" doc:"notifications that are still to be delivered"`
	Delivered uint64 `json:"delivered"`
	Failures  uint64 `json:"failures" doc:"attempts that failed, and programs that exited with a nonzero status"`
	Lost      uint64 `json:"lost" doc:"notifications that were dropped, because there were too many or the webhook endpoint rejected them"`
	Reason    string `json:"reason,omitempty" doc:"why the last attempt failed"`
}
