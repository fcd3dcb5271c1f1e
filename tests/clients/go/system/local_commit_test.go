package system

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"strings"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	"github.com/go-sql-driver/mysql"
)

func TestScopeCancelledDuringCommitIsNotAnAbort(t *testing.T) {
	t.Parallel()
	for name, request := range map[string]string{"pgx/v5": "other", "mysql": "commit"} {
		k := newTable(t)
		client, _ := clientWithoutServers(t)
		address, requests := tapDatabase(t, resourceOf(name))
		db := connectTo(t, name, address)
		caller, cancel := context.WithCancel(ctx)
		returned := make(chan struct{})
		err := client.Run(caller, func(tx *assent.Tx) error {
			defer requests.hook(nil, map[string]func() bool{request: func() bool {
				cancel()
				<-returned
				return true
			}})
			return db.exec(tx.Context(), k.insert("a"))
		}, assent.LocalFirst(true))
		close(returned)
		cancel()
		unknown(t, err)
		k.holdsIn(db.resource, "a")
	}
}

// interruptedCommits makes XA COMMIT fail as after KILL QUERY, which leaves the connection open.
type interruptedCommits struct {
	mysql.MySQLDriver
	executed bool // The error follows the commit.
}

func (c interruptedCommits) Driver() driver.Driver { return c }

func (c interruptedCommits) Connect(context.Context) (driver.Conn, error) {
	conn, err := c.Open("root@tcp(" + addresses[my] + ")/bank")
	if err != nil {
		return nil, err
	}
	return &interruptedConn{conn.(contextConn), c.executed}, nil
}

type interruptedConn struct {
	contextConn
	executed bool
}

func (c *interruptedConn) ExecContext(ctx context.Context, query string, args []driver.NamedValue) (driver.Result, error) {
	if !strings.Contains(query, "XA COMMIT") {
		return c.contextConn.ExecContext(ctx, query, args)
	}
	if c.executed {
		if _, err := c.contextConn.ExecContext(ctx, query, args); err != nil {
			return nil, err
		}
	}
	return nil, &mysql.MySQLError{Number: 1317, Message: "Query execution was interrupted"}
}

func TestScopeInterruptedXACommit(t *testing.T) {
	client, _ := clientWithoutServers(t)
	for _, executed := range []bool{false, true} {
		k, db := newTable(t), assentsql.OpenDB(my, sql.OpenDB(interruptedCommits{executed: executed}))
		defer db.Close()
		err := client.Run(ctx, func(tx *assent.Tx) error {
			return errorOf(db.ExecContext(tx.Context(), k.insert("a")))
		}, assent.LocalFirst(true))
		unknown(t, err) // It may have been prepared, and a crash can undo the rollback.
		if executed {
			k.holds("", "a")
		} else {
			k.holds("", "")
		}
	}
}
