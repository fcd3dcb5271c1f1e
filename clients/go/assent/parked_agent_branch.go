package assent

import (
	"context"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/sqltext"
)

// This file runs each call to a service under a savepoint, in a branch that an agent holds.

// The savepoint is released before the next call sets its own, which also removes those of the application.
const callSavepoint = "SAVEPOINT assent_call"

// callSavepoints is the state of an agent's branch that serves several calls.
type callSavepoints struct {
	exists  bool
	current bool // It belongs to the running call.
}

// resume passes a parked branch to the next call.
func (b *agentBranch) resume(tx *Tx) {
	b.tx, b.savepoints, b.parked.current = tx, own.AgentSavepoints{}, false
}

// beginCall precedes each statement of the application.
func (b *agentBranch) beginCall(ctx context.Context, statement *pb.Statement) error {
	if b.tx.parked == nil {
		return nil
	}
	if sqltext.MayWrite(statement.Sql, sqltext.PostgreSQL, sqltext.MySQL) {
		b.tx.nesting.NoteWrite()
	}
	if b.parked.current {
		return nil
	}
	statements := []*pb.Statement{{Sql: "RELEASE " + callSavepoint}, {Sql: callSavepoint}}
	if !b.parked.exists {
		statements = statements[1:]
	}
	b.parked = callSavepoints{exists: true, current: true}
	_, err := b.send(ctx, statements, false)
	return err
}

// undoCall returns false unless the branch is in the state in which the last call left it. The agent refuses the
// rollback if an earlier request has not arrived, or has ended the branch.
func (b *agentBranch) undoCall(ctx context.Context) bool {
	if b.agent == "" || !b.parked.current {
		return b.agent != ""
	}
	_, err := b.send(ctx, []*pb.Statement{{Sql: "ROLLBACK TO " + callSavepoint}}, false)
	return err == nil
}
