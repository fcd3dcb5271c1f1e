//go:build pgx5

package main

import _ "github.com/jackc/pgx/v5/stdlib"
