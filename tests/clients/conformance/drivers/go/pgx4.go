//go:build !pgx5

package main

import _ "github.com/jackc/pgx/v4/stdlib"
