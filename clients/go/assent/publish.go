package assent

import (
	"context"
	"strings"

	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/work"
	"assent.example/assent.git/clients/go/internal/values/message"
)

// Message is stored in a database's outbox, and delivered if its transaction commits. An invalid one prevents the commit.
type Message struct {
	// Destination is its name in the agent's configuration.
	Destination string
	// Payload is sent unchanged if it is a []byte, a string or a json.RawMessage, and otherwise as JSON. It is nil
	// only in a tombstone.
	Payload any
	// Key is optional. Messages with the same key arrive in commit order.
	Key string
	// ContentType is by default application/octet-stream, text/plain; charset=utf-8, or application/json.
	ContentType string
	// Headers get the transaction's traceparent, unless they have one.
	Headers map[string]string
	// Route is an optional Kafka topic or RabbitMQ routing key that the destination allows.
	Route string
	// Tombstone deletes Key from a compacted Kafka topic.
	Tombstone bool
}

// Publish stores a message through the resource's agent, and returns its UUID. Like Exec, it promotes a local
// transaction. For a resource on the application's own connection, use assentsql.Publish or assentpgx.Publish.
func (tx *Tx) Publish(ctx context.Context, resource string, m Message) (id string, err error) {
	if tx == nil {
		_, err := tx.start(ctx)
		return "", err
	}
	encoded, err := message.Draft(m).Encode(resource, host{tx}.TraceParent())
	if err = firstError(checkResources(resource), err); err != nil {
		tx.calls.Fail(err)
		return "", err
	}
	op, err := tx.start(ctx)
	if err != nil {
		return "", err
	}
	if tx.client.config.TestMode {
		err = tx.noteForAgent(encoded)
	} else {
		err = tx.publishThroughAgent(op, encoded)
	}
	if op.End(err) != nil {
		return "", err
	}
	return encoded.ID, nil
}

func (tx *Tx) publishThroughAgent(op *work.Operation, m message.Encoded) error {
	branch, err := tx.takeAgentBranch(op, m.Resource)
	if err != nil {
		return err
	}
	postgresql, err := branch.isPostgreSQL(op.Context())
	if err != nil {
		return err
	}
	sql, args := m.Statement(postgresql)
	_, err = branch.runOne(op.Context(), sql, args)
	if abort, failed := err.(*AbortError); failed {
		if remedy := message.Remedy(m.Resource, abort.DatabaseCode); remedy != "" {
			abort.Message += ": " + remedy
		}
	}
	return err
}

// noteForAgent records the consequences of a statement through an agent, for savepoints and for other sessions.
func (tx *Tx) noteForAgent(m message.Encoded) error {
	if err := tx.nesting.CallAgent(tx.scope); err != nil {
		return err
	}
	if _, err := tx.agentBranch(m.Resource); err != nil {
		return err
	}
	tx.nesting.NoteWrite()
	host{tx}.Note(&own.NotedMessage{Message: m})
	return nil
}

// isPostgreSQL asks each database once, because an agent does not name the kind of a branch.
func (b *agentBranch) isPostgreSQL(ctx context.Context) (bool, error) {
	kinds := &b.tx.client.postgresql
	if known, found := kinds.Load(b.resource); found {
		return known.(bool), nil
	}
	var version string
	result, err := b.runOne(ctx, "SELECT version()", nil)
	if err == nil {
		err = result.Scan(&version)
	}
	if err != nil {
		return false, err
	}
	postgresql := strings.HasPrefix(version, "PostgreSQL")
	kinds.Store(b.resource, postgresql)
	return postgresql, nil
}

func (b *agentBranch) runOne(ctx context.Context, sql string, args []any) (*Result, error) {
	statement, err := Statement{b.resource, sql, args}.encode()
	if err != nil {
		return nil, err
	}
	return only(b.run(ctx, []encoded{statement}))
}

// TraceParent prefers the coordinator's span. A local transaction has only that of the option.
func (h host) TraceParent() string {
	if parent := h.tx.TraceParent(); parent != "" {
		return parent
	}
	return h.tx.options.traceParent
}
