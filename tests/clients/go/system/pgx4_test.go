//go:build !pgx5

package system

import _ "github.com/jackc/pgx/v4/stdlib"
