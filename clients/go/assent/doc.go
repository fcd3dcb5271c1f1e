// Package assent runs one transaction across PostgreSQL, MariaDB and MySQL databases, and across services.
//
//	err := client.Run(ctx, func(tx *assent.Tx) error {
//		if _, err := tx.Exec(ctx, "bank_pg", "UPDATE accounts SET balance = balance - $1 WHERE id = 1", 50); err != nil {
//			return err
//		}
//		_, err := tx.Exec(ctx, "bank_my", "UPDATE accounts SET balance = balance + ? WHERE id = 2", 50)
//		return err
//	})
//
// Tx runs statements through the agents. The packages assentsql, assentpgx and assentpgx4 run them on the
// application's own connections, and assenthttp and assentgrpc pass a transaction to other services.
// The manual is docs/guides/go.md.
package assent
