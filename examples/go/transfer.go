// Transfers money from PostgreSQL to MariaDB or MySQL in one transaction. The agents run the SQL, so no
// database driver is needed. Both databases have accounts(id BIGINT PRIMARY KEY, balance BIGINT).
//
//	ASSENT_COORDINATORS=127.0.0.1:7400 transfer -from 1 -to 2 -amount 50
//
// Exit codes: 0 committed, 1 not committed, 2 usage, 3 outcome unknown. docs/guides/go.md shows how to
// install the module.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"

	"assent.example/assent.git/clients/go/assent"
)

func transfer(ctx context.Context, from, to, amount uint64) error {
	client, err := assent.NewClient(assent.Config{})
	if err != nil {
		return err
	}
	defer client.Close()
	return client.Run(ctx, func(tx *assent.Tx) error {
		if _, err := tx.Exec(ctx, "bank_pg", "UPDATE accounts SET balance = balance - $1 WHERE id = $2 AND balance >= $1",
			amount, from, assent.Expect(1)); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, "bank_my", "UPDATE accounts SET balance = balance + ? WHERE id = ?", amount, to, assent.Expect(1))
		return err
	}, assent.Label("transfer"))
}

func main() {
	from, to := flag.Uint64("from", 1, "the account in PostgreSQL"), flag.Uint64("to", 2, "the account in MariaDB or MySQL")
	amount := flag.Uint64("amount", 50, "the amount")
	if flag.Parse(); flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}
	if err := transfer(context.Background(), *from, *to, *amount); err != nil {
		fmt.Fprintln(os.Stderr, err)
		if errors.Is(err, assent.ErrOutcomeUnknown) {
			os.Exit(3)
		}
		os.Exit(1)
	}
	fmt.Println("COMMITTED")
}
