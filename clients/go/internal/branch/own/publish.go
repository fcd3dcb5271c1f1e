package own

import (
	"context"
	"fmt"

	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/values"
	"assent.example/assent.git/clients/go/internal/values/message"
)

// A sql.Tx or an ORM does not reveal its Handle. A message is therefore passed in the context of a placeholder
// statement, which the Handle replaces. On a connection without a Handle, the placeholder has no effect.
const placeholder = "SELECT 1 /* assent_publish_message */"

type publicationKey struct{}

// Publication is a message being passed to a Handle.
type Publication struct {
	draft message.Draft
	id    string // Set once it is published.
}

// Publish passes a message through a database's method Exec or ExecContext, and returns its id.
func Publish[Result any](ctx context.Context, draft message.Draft,
	exec func(context.Context, string, ...any) (Result, error)) (string, error) {
	p := &Publication{draft: draft}
	if _, err := exec(context.WithValue(ctx, publicationKey{}, p), placeholder); err != nil {
		return "", err
	}
	if p.id == "" {
		return "", Handle{host: HostOf(ctx)}.Fail(values.Invalid("a message for %.70q is outside an Assent transaction: "+
			"pass the context of a Scope, and the result of OpenDB or OpenPool or one of its transactions", draft.Destination))
	}
	return p.id, nil
}

// PublicationOf returns nil unless the statement is that of Publish.
func PublicationOf(ctx context.Context, sql string) (p *Publication) {
	if sql == placeholder {
		p, _ = ctx.Value(publicationKey{}).(*Publication)
	}
	return p
}

// Publish calls the SQL routine with exec. The test mode only notes the message, but with the savepoints and guards
// of a statement.
func (h Handle) Publish(ctx context.Context, p *Publication, exec func(call *Call, sql string, args []any) error) error {
	if h.host == nil {
		return h.refuseNilTransaction()
	}
	resource := h.source.Resource
	m, err := p.draft.Encode(resource, h.host.TraceParent())
	if err != nil {
		return h.Fail(err)
	}
	call, err := h.Enter(ctx)
	if err != nil {
		return err
	}
	defer call.EndIfPanicked()
	switch b := call.branch; {
	case b.ReadOnly(): // In a parked session, Enter has refused a read-only Tx.
		err = h.Fail(values.Invalid("%s: a read-only transaction can't publish: begin it without ReadOnly", resource))
	case b.settings.TestMode:
		note := &NotedMessage{Message: m}
		b.guard.noted = append(b.guard.noted, note)
		h.host.Note(note)
	default:
		sql, args := m.Statement(b.session.PostgreSQL)
		err = exec(call, sql, args)
		if remedy := message.Remedy(resource, drivers.Describe(err).Code); remedy != "" {
			err = fmt.Errorf("%w: %s", err, remedy)
		}
	}
	if err == nil {
		p.id = m.ID
	}
	return call.End(err)
}

// NotedMessage is a message of the test mode.
type NotedMessage struct {
	Message message.Encoded
	Undone  bool // By a rollback in its branch. Read it after the transaction's last call.
}

// undoMessages follows a rollback to a savepoint. Nil stands for the start of the branch.
func (g *guard) undoMessages(target *savepoint) {
	kept := 0
	if target != nil {
		kept = target.messages
	}
	for _, note := range g.noted[kept:] {
		note.Undone = true
	}
}
