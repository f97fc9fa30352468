package spec

import (
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestLeftOut_SecretIsKeptWhileItsVersionStays(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		had, sent int // versions; no object where had is below 0
		all       bool
		want      string
		outcome   SecretFate
		missing   bool
	}{
		"same version":                       {1, 1, true, "s3cret", SecretKept, false},
		"same version, of any client":        {1, 1, false, "s3cret", SecretKept, false},
		"no version":                         {0, 0, true, "s3cret", SecretKept, false},
		"no version, of any client":          {0, 0, false, "s3cret", SecretKept, false},
		"another version":                    {1, 2, true, "", SecretRemoved, false},
		"a first version":                    {0, 1, true, "", SecretRemoved, false},
		"a first version, of any client":     {0, 1, false, "", SecretRemoved, false},
		"a version that is taken away":       {1, 0, true, "", SecretRemoved, false},
		"a new director":                     {-1, 1, true, "", "", true},
		"a new director, of any client":      {-1, 1, false, "", SecretNone, false},
		"a new director, and never a secret": {-1, 0, true, "", SecretNone, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var before any
			if tt.had >= 0 {
				before = &VRRPInstance{Version: VRRPv2, AuthPass: "s3cret", AuthPassVersion: tt.had}
			}
			v := VRRPInstance{Version: VRRPv2, AuthPassVersion: tt.sent}
			fates, missing := SecretsLeftOut(&v).Keep(before, tt.all)
			if string(v.AuthPass) != tt.want || fates["/auth_pass"] != tt.outcome || (missing != nil) != tt.missing {
				t.Errorf("it is %q, and %s; missing: %v", string(v.AuthPass), fates, missing)
			}
		})
	}
}

func TestLeftOut_UnusedSecretIsNotKept(t *testing.T) {
	t.Parallel()
	before := VRRPInstance{Version: VRRPv2, AuthPass: "s3cret"}
	v := VRRPInstance{Version: VRRPv3}
	_, _ = SecretsLeftOut(&v).Keep(&before, true)
	if v.AuthPass != "" {
		t.Error("an instance of version 3 has kept the password of version 2")
	}
	with, without := &TLSCheck{ClientCertPEM: "a", ClientKeyPEM: "s3cret"}, &TLSCheck{}
	check := func(c *TLSCheck) *RealServer {
		return &RealServer{HealthCheck: &HealthCheck{Probes: Probes{GRPC: &GRPCCheck{TLS: c}}}}
	}
	_, _ = SecretsLeftOut(check(without)).Keep(check(with), true)
	if without.ClientKeyPEM != "" {
		t.Error("a check without a client certificate has kept its key")
	}
}

// Every secret has a version field, and can be preserved when it is omitted.
func TestLeftOut_KnowsEverySecretField(t *testing.T) {
	t.Parallel()
	for _, v := range []any{&VRRPInstance{}, &VirtualServer{}, &RealServer{}, &RealServerGroup{}, &CheckScript{}, &IPVSSettings{},
		&BGPPeer{}, &AnycastAddress{}} {
		var want []string
		fill(t, reflect.ValueOf(v).Elem(), "", &want)
		if instance, ok := v.(*VRRPInstance); ok {
			instance.Version = VRRPv2 // the other one has no password
		}
		got := map[string]int{}
		if c, ok := v.(confidential); ok {
			for _, s := range c.secrets() {
				got[s.at+"="+string(*s.value)] = s.version
			}
		}
		expected := map[string]int{}
		for _, at := range want {
			expected[at+"="+at] = 7
		}
		if diff := cmp.Diff(expected, got); diff != "" {
			t.Errorf("%T (-want +got):\n%s", v, diff)
		}
	}
}

// fill populates every field of a value. It sets each secret to its own JSON pointer, records that pointer, and sets the
// version to 7.
func fill(t *testing.T, v reflect.Value, at string, secrets *[]string) {
	t.Helper()
	switch {
	case isSecret(v.Type()):
		v.SetString(at)
		*secrets = append(*secrets, at)
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(t, v.Elem(), at, secrets)
	case v.Kind() == reflect.Map && v.Type().Elem().Kind() == reflect.Struct:
		element := reflect.New(v.Type().Elem()).Elem()
		fill(t, element, at+"/a", secrets)
		v.Set(reflect.MakeMap(v.Type()))
		key := reflect.New(v.Type().Key()).Elem()
		if key.Kind() == reflect.String {
			key.SetString("a")
		}
		v.SetMapIndex(key, element)
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(t, v.Index(0), at+"/0", secrets)
	case v.Kind() == reflect.Struct:
		for _, field := range reflect.VisibleFields(v.Type()) {
			if !field.IsExported() || len(field.Index) > 1 {
				continue
			}
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			below := at
			if !field.Anonymous {
				below += "/" + name
			}
			fill(t, v.FieldByIndex(field.Index), below, secrets)
			if isSecret(field.Type) {
				v.FieldByName(field.Name + "Version").SetInt(7)
			}
		}
	case v.Kind() == reflect.String:
		v.SetString("a")
	}
}

func isSecret(t reflect.Type) bool {
	return t == reflect.TypeFor[Secret]() || t == reflect.TypeFor[SecretHeaders]()
}
