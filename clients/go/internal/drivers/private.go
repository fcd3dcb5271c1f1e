package drivers

import (
	"reflect"
	"runtime/debug"

	"assent.example/assent.git/clients/go/internal/values"
)

// This file has all uses of other libraries' private members.

const pqModule = "github.com/lib/pq"

// pqStatusOf takes the struct of a lib/pq connection, whose transaction status has no accessor.
func pqStatusOf(conn reflect.Value) (func() byte, error) {
	field := conn.FieldByName("txnStatus")
	if field.Kind() != reflect.Uint8 {
		return nil, values.Invalid("%s %s is not supported, because its connections lack the byte txnStatus: "+
			"use a version in docs/reference/versions.md, or pgx", pqModule, versionOf(pqModule))
	}
	return func() byte { return byte(field.Uint()) }, nil
}

func versionOf(module string) string {
	if build, ok := debug.ReadBuildInfo(); ok {
		for _, dependency := range build.Deps {
			if dependency.Path == module {
				return dependency.Version
			}
		}
	}
	return "(unknown version)"
}
