package spec

import (
	"cmp"
	"encoding/base64"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"
)

// Hook is a program on the director, or a webhook endpoint, that receives the events of a VRRP instance, or of a virtual
// server and its real servers.
type Hook struct {
	Command []string  `json:"command,omitempty" doc:"absolute path of a program in scripts.directory or named in agent.hcl, and its arguments; it runs without a shell, and reads the notification as JSON"`
	Style   HookStyle `json:"style" enum:"event,keepalived,keepalived_group" required:"false" default:"event" doc:"what the program receives: event (JSON on standard input), keepalived (for a VRRP instance: the additional arguments 'INSTANCE name MASTER 150') or keepalived_group (for an instance in a sync group: 'GROUP group MASTER 0')"`
	Webhook *Webhook  `json:"webhook,omitzero" required:"false" doc:"instead of a command: the endpoint that receives the notification"`
	States  []string  `json:"states,omitempty" doc:"notify only of changes to these states: initialize, backup, active or fault for a VRRP instance; up or down for a virtual server, and healthy or unhealthy for its real servers; advertised, last_resort, withdrawn or no_peer for an anycast address; defaults to all"`
	Timeout Duration  `json:"timeout" required:"false" doc:"default 10s; after this time, a program and its child processes are killed, and a webhook delivery fails; 100ms to 5m"`

	Retry  bool           `json:"retry,omitzero" required:"false" doc:"for a command of a VRRP instance or an anycast address: run it again after a failure, until it succeeds or the state changes; the VIPs count as served only once it has succeeded"`
	Repeat Duration       `json:"repeat,omitzero" required:"false" doc:"for a command of a VRRP instance or an anycast address: run it again this long after each run, while the state lasts; 1s to 24h; never if omitted"`
	Secret *ProgramSecret `json:"secret,omitzero" required:"false" doc:"for a command: text that it receives in the environment variable LVS_SECRET"`
}

// ProgramSecret is a credential for the program of a hook.
type ProgramSecret struct {
	Value        Secret `json:"value_wo,omitempty" required:"false" doc:"the text, at most 16 KiB; write-only"`
	ValueVersion int    `json:"value_wo_version,omitzero" required:"false" doc:"version number that you choose for value_wo; returned in responses"`
}

// Converges reports whether the hook enforces a state instead of reporting a change. It runs only while that state lasts.
func (v *Hook) Converges() bool { return v.Retry || v.Repeat != 0 }

// Covers reports whether the hook runs for a state.
func (v *Hook) Covers(state string) bool {
	return len(v.States) == 0 || slices.Contains(v.States, state)
}

// Webhook is an HTTP endpoint that receives events by POST.
type Webhook struct {
	URL              string `json:"url,omitempty" required:"false" doc:"HTTP or HTTPS URL; use url_wo if it contains a credential"`
	SecretURL        Secret `json:"url_wo,omitempty" required:"false" doc:"instead of url; write-only"`
	SecretURLVersion int    `json:"url_wo_version,omitzero" required:"false" doc:"version number that you choose for url_wo, which requires one; returned in responses"`
	Secret           Secret `json:"secret,omitempty" required:"false" doc:"key that signs the notification (HMAC-SHA256, as specified by standardwebhooks.com): text, or whsec_ and base64; write-only"`
	SecretVersion    int    `json:"secret_version,omitzero" required:"false" minimum:"0" doc:"version number that you choose for secret; returned in responses"`
	CACertPEM        string `json:"ca_cert_pem,omitempty" required:"false" doc:"PEM certificates of the CAs that are trusted to sign the server's certificate; defaults to the director's system CAs"`
}

// HookStyle specifies which arguments and input a program gets.
type HookStyle string

// The styles. keepalived's are what it gives to its notify scripts, after arguments of their own.
const (
	HookEvent           HookStyle = "event"
	HookKeepalived      HookStyle = "keepalived"
	HookKeepalivedGroup HookStyle = "keepalived_group"
)

// HookStyles lists every HookStyle.
func HookStyles() []string {
	return []string{string(HookEvent), string(HookKeepalived), string(HookKeepalivedGroup)}
}

// HookStopGrace is how long hooks may still run when the agent stops, regardless of their timeout.
const HookStopGrace = 5 * time.Second

// MaxHookTimeout is the longest timeout that a hook may have.
const MaxHookTimeout = 5 * time.Minute

// MaxHookPrograms is how many programs of hooks a director runs concurrently.
const MaxHookPrograms = 4

// Limits of a hook.
const (
	maxHooks           = 16
	minHookTimeout     = 100 * time.Millisecond
	defaultHookTimeout = 10 * time.Second
	minHookRepeat      = time.Second
	maxHookRepeat      = 24 * time.Hour
	maxHookSecret      = 16 << 10
	// minSecret is the minimum key length of Standard Webhooks, in bytes.
	minSecret = 24
	// secretPrefix begins a key that is written in base64.
	secretPrefix = "whsec_"
)

// InstanceStates lists every InstanceState.
func InstanceStates() []string {
	return []string{string(InstanceInitialize), string(InstanceBackup), string(InstanceActive), string(InstanceFault)}
}

// VirtualServerStates lists the states of a virtual server and of its real servers that hooks can subscribe to.
func VirtualServerStates() []string {
	return []string{ServiceUp, ServiceDown, ServerHealthy, ServerUnhealthy}
}

// DefaultHook returns a hook with all defaults applied.
func DefaultHook() Hook { return Hook{Style: HookEvent, Timeout: Duration(defaultHookTimeout)} }

// UnmarshalJSONFrom fills in the defaults, and puts the states, which are a set, in order.
func (v *Hook) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain Hook
	*v = DefaultHook()
	err := json.UnmarshalDecode(dec, (*plain)(v))
	slices.Sort(v.States)
	return err
}

// Endpoint returns the URL, from whichever field has it.
func (v *Webhook) Endpoint() string { return cmp.Or(v.URL, string(v.SecretURL)) }

// Key returns the signing key, or nil if notifications are unsigned.
func (v *Webhook) Key() []byte {
	if encoded, ok := strings.CutPrefix(string(v.Secret), secretPrefix); ok {
		key, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return nil // Validate rejects this
		}
		return key
	}
	return []byte(v.Secret)
}

// Wants reports whether an event is one of those that the hook is for.
func (v *Hook) Wants(e Event) bool {
	switch {
	case e.Type == EventLost:
		return v.Style == HookEvent && !v.Converges()
	case e.Type == EventFailOpenBegun, e.Type == EventFailOpenEnded:
		// A service that fails open never goes down, so this takes the place of that alert.
		alertsOnDown := v.Webhook != nil && v.Covers(ServiceDown)
		return v.Style == HookEvent && (len(v.States) == 0 || alertsOnDown)
	case e.Type == EventBackupsBegun, e.Type == EventBackupsEnded:
		return v.Style == HookEvent && len(v.States) == 0
	case e.Type != EventStateChanged || e.State == nil:
		return false
	}
	return v.Covers(e.State.To)
}

// hooks reports what is wrong with the hooks of an object of that kind, which may have the sync group.
func (e *FieldErrors) hooks(kind Kind, hooks map[string]Hook, syncGroup string) {
	const at = "/notify"
	if len(hooks) > maxHooks {
		e.add(at, "there are %d hooks: use at most %d", len(hooks), maxHooks)
	}

	for _, name := range slices.Sorted(maps.Keys(hooks)) {
		if bad := misnamed(name); bad != "" {
			e.add(pointer(at, name), "%s", bad)
		}
		if other := Lookalike(hooks, name); other != "" && other < name {
			e.add(pointer(at, name), "hook %q differs only in case: use another name", other)
		}
		v := hooks[name]
		*e = append(*e, v.validate(kind, syncGroup).Under(pointer(at, name))...)
	}
}

func (v *Hook) validate(kind Kind, syncGroup string) FieldErrors {
	var errs FieldErrors
	switch {
	case len(v.Command) == 0 && v.Webhook == nil:
		errs.add("", "a hook needs a command or a webhook")
	case len(v.Command) > 0 && v.Webhook != nil:
		errs.add("/webhook", "a hook has a command or a webhook, not both: use two hooks")
	case v.Webhook != nil:
		errs = append(errs, v.Webhook.validate().Under("/webhook")...)
	default:
		errs.command("/command", v.Command)
	}

	v.validateStyle(&errs, kind, syncGroup)
	v.validateStates(&errs, kind)
	if d := v.Timeout.Std(); d < minHookTimeout || d > MaxHookTimeout {
		errs.add("/timeout", "%s is out of range: use %s to %s", d, minHookTimeout, MaxHookTimeout)
	}
	v.validateProgramOptions(&errs, kind)
	return errs
}

func (v *Hook) validateStyle(errs *FieldErrors, kind Kind, syncGroup string) {
	errs.oneOf("/style", string(v.Style), HookStyles())

	keepalivedStyle := v.Style == HookKeepalived || v.Style == HookKeepalivedGroup
	switch {
	case v.Style == HookEvent:
	case v.Webhook != nil:
		errs.add("/style", "%q applies only to a command: a webhook receives the event", v.Style)
	case keepalivedStyle && kind != KindVRRPInstance:
		errs.add("/style", "keepalived passes arguments only to the scripts of VRRP instances: "+
			"omit style, put the arguments in command, and use states to select when it runs")
	case v.Style == HookKeepalivedGroup && syncGroup == "":
		errs.add("/style", "the instance is not in a sync group: set sync_group, or use the style keepalived")
	}
}

func (v *Hook) validateStates(errs *FieldErrors, kind Kind) {
	states := InstanceStates()
	switch kind {
	case KindVirtualServer:
		states = VirtualServerStates()
	case KindAnycastAddress:
		states = AnycastStates()
	}

	for i, state := range v.States {
		errs.oneOf(fmt.Sprintf("/states/%d", i), state, states)
		if slices.Contains(v.States[:i], state) {
			errs.add(fmt.Sprintf("/states/%d", i), "%q is listed twice: remove one", state)
		}
	}
}

func (v *Hook) validateProgramOptions(errs *FieldErrors, kind Kind) {
	for _, option := range []struct {
		name           string
		set, converges bool
	}{
		{name: "retry", set: v.Retry, converges: true},
		{name: "repeat", set: v.Repeat != 0, converges: true},
		{name: "secret", set: v.Secret != nil},
	} {
		switch {
		case !option.set:
		case v.Webhook != nil:
			errs.add("/"+option.name, "it applies only to a command: a webhook is always retried, and has its own secret")
		case option.converges && kind == KindVirtualServer:
			errs.add("/"+option.name, "it applies only to the hooks of a VRRP instance or an anycast address: omit it")
		}
	}

	repeat := v.Repeat.Std()
	inRange := minHookRepeat <= repeat && repeat <= maxHookRepeat
	if repeat != 0 && !inRange {
		errs.add("/repeat", "%s is out of range: use %s to %s", repeat, minHookRepeat, maxHookRepeat)
	}

	if v.Secret == nil {
		return
	}
	errs.atMost("/secret/value_wo", string(v.Secret.Value), maxHookSecret)
	if strings.ContainsRune(string(v.Secret.Value), 0) {
		errs.add("/secret/value_wo", "an environment variable cannot contain a NUL byte: encode the secret, for example as base64")
	}
}

func (v *Webhook) validate() FieldErrors {
	var errs FieldErrors
	v.validateURL(&errs)
	errs.caCertificates("/ca_cert_pem", v.CACertPEM)
	if v.Secret != "" {
		switch n := len(v.Key()); {
		case n == 0:
			errs.add("/secret", "the text after %s is not base64", secretPrefix)
		case n < minSecret:
			errs.add("/secret", "it has %d bytes: use at least %d random bytes", n, minSecret)
		}
	}
	return errs
}

// validateURL does not quote the URL, which is often a credential.
func (v *Webhook) validateURL(errs *FieldErrors) {
	at := "/url"
	isWriteOnly := v.SecretURL != "" || v.SecretURLVersion != 0
	if isWriteOnly {
		at = "/url_wo"
		if v.URL != "" {
			errs.add("/url", "a webhook has one URL: remove url, or url_wo and url_wo_version")
			return
		}
		errs.versionedSecret(at, v.SecretURL, v.SecretURLVersion)
	}

	switch u, err := url.Parse(v.Endpoint()); {
	case v.Endpoint() == "" && isWriteOnly: // reported above
	case v.Endpoint() == "":
		errs.add(at, "a URL is required: set url, or url_wo and url_wo_version")
	case err != nil || !isHTTPURL(u):
		errs.add(at, "this is not an HTTP or HTTPS URL: write https://hooks.example.com/lvs")
	case u.User != nil && !isWriteOnly:
		errs.add(at, "a password in the URL would be stored in the Terraform state: use url_wo")
	case u.Fragment != "":
		errs.add(at, "the fragment after '#' is not sent: remove it")
	}
}

func isHTTPURL(u *url.URL) bool {
	knownScheme := u.Scheme == "http" || u.Scheme == "https"
	return knownScheme && u.Host != ""
}

// command validates a nonempty command. The path follows the director's conventions, regardless of the local operating system.
func (e *FieldErrors) command(at string, command []string) {
	if !path.IsAbs(command[0]) || path.Clean(command[0]) != command[0] {
		e.add(at+"/0", "%q is not an absolute path without '.', '..' or extra slashes", command[0])
	}
	for i, arg := range command {
		if strings.ContainsRune(arg, 0) {
			e.add(fmt.Sprintf("%s/%d", at, i), "an argument cannot contain a NUL byte")
		}
	}
}

// WithoutHookCommands returns a copy for comparisons between directors, each of which may have its own commands.
func (v *VirtualServer) WithoutHookCommands() VirtualServer {
	common := *v
	common.Notify = maps.Clone(v.Notify)
	for name, hook := range common.Notify {
		hook.Command = nil
		common.Notify[name] = hook
	}
	return common
}

func hookSecrets(hooks map[string]Hook) (all []secretField) {
	for name, hook := range hooks {
		if w := hook.Webhook; w != nil {
			all = append(all, secretField{pointer("/notify", name) + "/webhook/secret", &w.Secret, w.SecretVersion})
			all = append(all, versioned(pointer("/notify", name)+"/webhook/url_wo", &w.SecretURL, w.SecretURLVersion)...)
		}
		if s := hook.Secret; s != nil {
			all = append(all, secretField{pointer("/notify", name) + "/secret/value_wo", &s.Value, s.ValueVersion})
		}
	}
	return all
}
