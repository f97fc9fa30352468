package attribute

import (
	"maps"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type login struct {
	user, realm   string
	port, version int
	password      spec.Secret
}

var loginObject = NewObject(func() login { return login{port: 5432} }, func(v *login) Fields {
	return Fields{
		"user":  RequiredStringField(&v.user, "User.").IfUnknown(func() { v.user = "placeholder" }),
		"realm": OptionalStringField(&v.realm, "Realm."),
		"port":  IntField(&v.port, "Port."),
	}.WithSecret("password_wo", &v.password, &v.version, "Password.")
})

func loginWith(changed map[string]attr.Value) types.Object {
	values := loginObject.Value(&login{user: "app", port: 1}, types.Object{}).Attributes()
	maps.Copy(values, changed)
	return types.ObjectValueMust(loginObject.Type().AttrTypes, values)
}

func TestObjectReadsUnknownValuesAsDefaultsOrPlaceholders(t *testing.T) {
	got := loginObject.Read(loginWith(map[string]attr.Value{"user": types.StringUnknown(), "port": types.Int64Unknown()}))
	if want := (login{user: "placeholder", port: 5432}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	unknown := types.ObjectUnknown(loginObject.Type().AttrTypes)
	if loginObject.ReadKnown(unknown) != nil || loginObject.ReadPresent(unknown, unknown) == nil {
		t.Error("an unknown object must be present, but not known")
	}
}

func TestObjectReadsASecretFromTheConfigurationAndNeverStoresIt(t *testing.T) {
	config := loginWith(map[string]attr.Value{"password_wo": types.StringValue("hunter2")})
	v := loginObject.ReadPresent(loginWith(nil), config)
	if v.password != "hunter2" {
		t.Error("the secret was not read")
	}
	if !Get[types.String](loginObject.Value(v, config), "password_wo").IsNull() {
		t.Error("the secret was stored")
	}
}

func TestObjectKeepsTheFormOfAnEmptyValue(t *testing.T) {
	for _, realm := range []types.String{types.StringNull(), types.StringValue("")} {
		prior := loginWith(map[string]attr.Value{"realm": realm})
		if got := loginObject.Value(loginObject.ReadKnown(prior), prior); !got.Equal(prior) {
			t.Errorf("got %s, want %s", got, prior)
		}
	}
}
