package healthcheck

import (
	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// databaseTexts are the descriptions that differ between engines. Without database, there is no such attribute.
var databaseTexts = map[spec.DatabaseEngine]struct{ check, user, database, roles string }{
	spec.PostgreSQL: {
		check:    "PostgreSQL check. Passes if the server accepts a login and a query, and has the `role`.",
		user:     "User to log in as. It needs no privileges.",
		database: "Database to connect to. Defaults to `postgres`.",
		roles:    "`primary` (not in recovery), `replica` (in recovery) or `writable` (`transaction_read_only` is off)",
	},
	spec.MySQL: {
		check:    "MySQL or MariaDB check. Passes if the server accepts a login and a query, and has the `role`.",
		user:     "User to log in as. It needs no privileges.",
		database: "Database to connect to. If unset, none is selected.",
		roles:    "`primary` or `writable` (`read_only` is off), or `replica` (`read_only` is on)",
	},
	spec.Redis: {
		check: "Redis or Valkey check. Passes if the server responds to `PING`, and has the `role`.",
		user:  "ACL user to log in as. It needs `+ping`, and `+role` with `role`. If unset, the default user applies.",
		roles: "`primary` or `writable` (a master), or `replica`",
	},
}

func databaseProbe(engine spec.DatabaseEngine, field func(*spec.HealthCheck) **spec.DatabaseCheck) probe {
	describe := func() schema.Attribute { return databaseCheckAttribute(engine) }
	of := attribute.NestedType(describe)
	return newProbe(describe, func(o, config types.Object) *spec.DatabaseCheck { return databaseCheckSpec(engine, o, config) },
		func(v spec.DatabaseCheck, prior types.Object) types.Object {
			return databaseCheckValue(of().AttrTypes, v, prior)
		}, field)
}

func databaseCheckAttribute(engine spec.DatabaseEngine) schema.Attribute {
	texts := databaseTexts[engine]
	attributes := map[string]schema.Attribute{
		"address":             probeAddressAttribute(),
		"port":                probePortAttribute(),
		"user":                schema.StringAttribute{Required: engine != spec.Redis, Optional: engine == spec.Redis, MarkdownDescription: texts.user},
		"password_wo":         attribute.Secret("Password of the user.", "password_wo_version"),
		"password_wo_version": attribute.SecretVersion("password_wo"),
		"role": schema.StringAttribute{
			Optional: true,
			MarkdownDescription: "Role that the server must have: " + texts.roles + ". A server in another role is " +
				"[standby](../guides/health-checks.md#database-checks). Two servers that pass `primary` are a problem. If unset, any role passes.",
		},
		"tls": tlsCheckAttribute("Requires TLS. `tls = {}` verifies the server's certificate. If unset, the connection is unencrypted."),
	}
	if texts.database != "" {
		attributes["database"] = schema.StringAttribute{Optional: true, MarkdownDescription: texts.database}
	}
	return schema.SingleNestedAttribute{Optional: true, MarkdownDescription: texts.check, Attributes: attributes}
}

func databaseCheckSpec(engine spec.DatabaseEngine, o, config types.Object) *spec.DatabaseCheck {
	user := attribute.Get[types.String](o, "user")
	v := &spec.DatabaseCheck{
		Address:         attribute.ParseAddress(attribute.Get[iptypes.IPAddress](o, "address")),
		Port:            attribute.IntPointer(attribute.Get[types.Int64](o, "port")),
		User:            user.ValueString(),
		Password:        attribute.StringOr[spec.Secret](attribute.Get[types.String](config, "password_wo"), ""),
		PasswordVersion: attribute.IntOr(attribute.Get[types.Int64](o, "password_wo_version"), 0),
		Role:            attribute.StringOr[spec.DatabaseRole](attribute.Get[types.String](o, "role"), ""),
		TLS:             tlsCheckSpec(attribute.Get[types.Object](o, "tls"), attribute.Get[types.Object](config, "tls")),
	}
	if engine != spec.Redis {
		v.Database = attribute.Get[types.String](o, "database").ValueString()
	}
	if o.IsUnknown() || user.IsUnknown() {
		v.User = "user" // any valid name will do until it is known
	}
	return v
}

func databaseCheckValue(of map[string]attr.Type, v spec.DatabaseCheck, prior types.Object) types.Object {
	values := map[string]attr.Value{
		"address": attribute.AddressOrNull(v.Address), "port": attribute.IntPointerValue(v.Port),
		"user":                attribute.StringValue(v.User, prior, "user"),
		"password_wo":         types.StringNull(),
		"password_wo_version": attribute.IntValue(v.PasswordVersion, attribute.Get[types.Int64](prior, "password_wo_version")),
		"role":                attribute.StringValue(string(v.Role), prior, "role"),
		"tls":                 tlsCheckValue(v.TLS, attribute.Get[types.Object](prior, "tls")),
	}
	if _, has := of["database"]; has {
		values["database"] = attribute.StringValue(v.Database, prior, "database")
	}
	return types.ObjectValueMust(of, values)
}
