package healthcheck

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// unknownUser is a valid name that replaces a user who is not known yet.
const unknownUser = "user"

var (
	postgreSQLField = databaseField(spec.PostgreSQL)
	mySQLField      = databaseField(spec.MySQL)
	redisField      = databaseField(spec.Redis)
)

func databaseField(engine spec.DatabaseEngine) func(**spec.DatabaseCheck) attribute.Field {
	texts := databaseTexts[engine]
	check := attribute.NewObject(nil, func(v *spec.DatabaseCheck) attribute.Fields {
		fields := attribute.Fields{
			"address": addressField(&v.Address),
			"port":    portField(&v.Port),
			"user":    attribute.OptionalStringField(&v.User, texts.user).IfUnknown(func() { v.User = unknownUser }),
			"role": attribute.OptionalStringField(&v.Role, "Role that the server must have: "+texts.roles+". A working server in "+
				"another role does not pass, but is reported as [standby](../guides/health-checks.md#database-checks), which "+
				"raises no alert. If two servers pass `primary`, status reports `multiple_primaries`. If unset, any role passes."),
			"tls": tlsCheck.Field(&v.TLS, "Requires TLS. `tls = {}` verifies the server's certificate. If unset, the connection is "+
				"unencrypted."),
		}
		if engine != spec.Redis {
			fields["user"] = fields["user"].Required()
			fields["database"] = attribute.OptionalStringField(&v.Database, texts.database)
		}
		if engine == spec.PostgreSQL {
			fields["patroni"] = patroniCheck.Field(&v.Patroni, patroniDescription)
		}
		return fields.WithSecret("password_wo", &v.Password, &v.PasswordVersion, "Password of the user.")
	})

	return func(p **spec.DatabaseCheck) attribute.Field {
		return check.Field(p, texts.check).IfUnknown(func() { (*p).User, (*p).Port = unknownUser, new(unknownPort) })
	}
}

// databaseTexts are the descriptions that differ between engines. Redis has no database attribute.
var databaseTexts = map[spec.DatabaseEngine]struct{ check, user, database, roles string }{
	spec.PostgreSQL: {
		check:    "PostgreSQL check. Passes if the server accepts a login and a query, and has the `role`.",
		user:     "User to log in as. It needs no privileges.",
		database: "Database to connect to. Defaults to `postgres`.",
		roles:    "`primary` (not in recovery), `replica` (in recovery) or `writable` (`transaction_read_only` is off)",
	},
	spec.MySQL: {
		check:    "MySQL or MariaDB check. Passes if the server accepts a login and a query, and has the `role`.",
		user:     "User to log in as. It needs no privileges, except to [detect stopped replication, lag or a lost quorum](../guides/database.md#mariadb-and-mysql).",
		database: "Database to connect to. If unset, none is selected.",
		roles:    "`primary` or `writable` (`read_only` is off), or `replica` (`read_only` is on)",
	},
	spec.Redis: {
		check: "Redis or Valkey check. Passes if the server responds to `PING`, and has the `role`.",
		user:  "ACL user to log in as. It needs `+ping`, and `+role` with `role`. If unset, the default user applies.",
		roles: "`primary` or `writable` (a master), or `replica`",
	},
}
