package own

import (
	"context"
	"strings"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/generated/dberrors"
	"assent.example/assent.git/clients/go/internal/values"
)

// promotion is the state that a branch needs to repeat its promotion after a rollback.
type promotion struct {
	local      *localTx
	registered *pb.RegisteredBranch
	identity   string // Of the transaction on PostgreSQL.
}

// OfferPromotion sets Held for the registration of a local transaction. OfferVote follows.
func (b *Branch) OfferPromotion(ctx context.Context) error {
	if b.guard.failure != nil && (b.guard.broken || b.session.PostgreSQL) { // The session accepts no statement.
		return b.guard.failure
	}
	if b.conn.Status() == drivers.StatusIdle {
		return b.refuseEnded()
	}
	if err := b.identifySession(ctx); err != nil {
		return b.failToPromote(ctx, err)
	}
	b.hold()
	b.Held.Promoted, b.Held.LocalName = true, b.local.name
	return nil
}

// Promote makes the local transaction the branch that Begin has registered. After a failure it is still local,
// and must be abandoned.
func (b *Branch) Promote(ctx context.Context, registered *pb.RegisteredBranch) error {
	statements := registered.Statements
	promote := statements.GetSteps().GetPromote()
	if err := b.checkKind(registered.Kind); err != nil {
		return err
	} else if statements == nil {
		return b.refuseIncomplete()
	} else if len(promote) == 0 {
		return values.Invalid("%s: the coordinator is too old to promote a local transaction: upgrade it", b.Source.Resource)
	}
	var mark []string
	if !b.session.marked && statements.Mark != "" {
		mark = []string{statements.Mark}
	}
	var identity string
	var err error
	if b.session.PostgreSQL { // A rollback undoes the mark, so that counts only after PREPARE has shown it.
		last := len(promote) - 1
		identity, err = b.ask(ctx, promote[:last], promote[last], mark...)
		statements = ChangeTexts(statements, func(text string) string { return strings.ReplaceAll(text, "{}", identity) })
	} else if err = b.run(ctx, append(mark, promote...)); err == nil && mark != nil {
		b.session.marked = true
	}
	if err != nil {
		return b.failToPromote(ctx, err)
	}
	if err := b.adopt(registered.Gid, statements, statements.Steps); err != nil {
		return err
	}
	b.local, b.promotion = nil, &promotion{b.local, registered, identity}
	return nil
}

func (b *Branch) failToPromote(ctx context.Context, err error) error {
	failure := b.failure(ctx, dberrors.Statement, "its local transaction could not be promoted", drivers.Describe(err))
	if errno, _, _ := strings.Cut(failure.Code, "/"); errno == "1146" || errno == "1142" {
		failure.Message += ": run `assentctl doctor`, and give the application's user INSERT on the table assent_names"
	}
	b.guard.record(failure)
	return failure
}
