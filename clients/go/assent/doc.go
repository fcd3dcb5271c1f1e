// Package assent runs one transaction across PostgreSQL, MariaDB and MySQL databases, and across services.
//
//	pg, my := assentsql.OpenDB("bank_pg", pgPool), assentsql.OpenDB("bank_my", myPool)
//	err := client.Scope(ctx, func(ctx context.Context) error {
//		if _, err := pg.ExecContext(ctx, "UPDATE accounts SET balance = balance - $1 WHERE id = 1", 50); err != nil {
//			return err
//		}
//		_, err := my.ExecContext(ctx, "UPDATE accounts SET balance = balance + ? WHERE id = 2", 50)
//		return err
//	})
//
// A scope that uses one database is that database's own transaction. With Client.Run,
// Tx runs statements through the agents. The packages assentsql, assentpgx and assentpgx4 run them on the
// application's own connections, and assenthttp and assentgrpc pass a transaction to other services.
// The manual is docs/guides/go.md.
package assent
