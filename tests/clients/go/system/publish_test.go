package system

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand"
	"strings"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentpgx"
	"assent.example/assent.git/clients/go/assentsql"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"github.com/jackc/pgx/v5"
)

func randomText(random *rand.Rand, pieces int) (text string) {
	alphabet := []string{"a", " ", `\`, `\x`, "'", `"`, "%s", "?", "$1", ":", "<", "é", "\u2028", "\ufffd", "\U0001F600"}
	for i := random.Intn(pieces + 1); i > 0; i-- {
		text += alphabet[random.Intn(len(alphabet))]
	}
	return text
}

// randomMessages also returns the expected rows of the outbox, without the ids and the resource.
func randomMessages(random *rand.Rand) (messages []assent.Message, stored []assent.PublishedMessage) {
	add := func(payload any, bytes []byte, contentType string) {
		route := strings.ReplaceAll(randomText(random, 3), "\u2028", "") // MySQL does not match it with the pattern ".".
		m := assent.Message{Destination: "events", Payload: payload, Key: randomText(random, 20), Route: route,
			Headers: map[string]string{}, Tombstone: payload == nil}
		if m.Tombstone {
			m.Key += "k"
		}
		for i := random.Intn(3); i > 0; i-- {
			m.Headers[fmt.Sprint("__Type.Id-", i)] = randomText(random, 20)
		}
		messages = append(messages, m)
		stored = append(stored, assent.PublishedMessage{Destination: m.Destination, Payload: bytes, Key: m.Key,
			ContentType: contentType, Headers: m.Headers, Route: m.Route, Tombstone: m.Tombstone})
	}
	for _, size := range []int{0, 1, 256, 4096, 4097, 300_000} {
		bytes := make([]byte, size)
		for i := range bytes { // Each block has all byte values.
			bytes[i] = byte(i)
		}
		random.Shuffle(size, func(i, j int) { bytes[i], bytes[j] = bytes[j], bytes[i] })
		add(bytes, bytes, "application/octet-stream")
		text := randomText(random, size%100) + strings.Repeat("\x00", size%2)
		add(text, []byte(text), "text/plain; charset=utf-8")
	}
	add(map[string]any{"a": "\\\U0001F600"}, []byte("{\"a\":\"\\\\\U0001F600\"}"), "application/json")
	add(nil, nil, "")
	return messages, stored
}

func TestPublishKeepsEveryByte(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	inBothModes(t, func(t *testing.T, o outbox) {
		forEachPublisher(t, func(t *testing.T, resource string, publish publisher) {
			o := outbox{t, o.client, o.observers}
			for _, c := range []struct {
				global bool
				result error
			}{{false, errBody}, {false, nil}, {true, nil}} {
				messages, want := randomMessages(random)
				is(t, o.client.Run(ctx, func(tx *assent.Tx) (err error) {
					for i, m := range messages {
						want[i].Resource = resource
						want[i].ID, err = publish(tx.Context(), m)
						must(t, err)
					}
					return c.result
				}, once, assent.LocalFirst(!c.global)), c.result)
				if c.result != nil {
					want = nil
				}
				o.holdsExactly(want)
			}
		})
	})
}

func TestPublishStaysLocalUntilPromoted(t *testing.T) {
	const trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	o := newOutbox(t, assent.Config{})
	local, calls := clientWithoutServers(t)
	for _, order := range [][2]string{{"mysql", "pgx/v5"}, {"postgres", "mysql"}} {
		first, second := connect(t, order[0]), connect(t, order[1])
		must(t, local.Scope(ctx, func(ctx context.Context) error {
			return errorOf(assentsql.Publish(ctx, first, event("a")))
		}, assent.TraceParent(trace)))
		equal(t, calls.take(), "")
		equal(t, o.take()[0].Headers["traceparent"], trace)
		for result, want := range map[error]string{errBody: "", nil: "aa"} {
			is(t, o.client.Scope(ctx, func(ctx context.Context) error {
				publish(t, ctx, first, "a")
				publish(t, ctx, second, "a")
				return result
			}), result)
			o.holds(want)
		}
	}
	must(t, o.client.Run(ctx, func(tx *assent.Tx) error {
		return errorOf(tx.Publish(ctx, pg, event("a")))
	}, assent.TraceParent(trace), assent.Serializable()))
	equal(t, o.take()[0].Headers["traceparent"][:36], trace[:36])
}

func TestPublishFollowsSavepoints(t *testing.T) {
	inBothModes(t, func(t *testing.T, o outbox) {
		for _, name := range []string{"mysql", "pgx/v5", "wrapped"} {
			db := connect(t, name)
			must(t, o.client.Scope(ctx, func(ctx context.Context) error {
				for _, result := range []error{errBody, nil, errBody} { // The first one needs no savepoint.
					is(t, o.client.Scope(ctx, func(ctx context.Context) error {
						publish(t, ctx, db, "a")
						must(t, inTx(ctx, db.DB, nil, func(tx *sql.Tx) error {
							publish(t, context.Background(), tx, "b")
							return nil
						}))
						return result
					}), result)
					is(t, inTx(ctx, db.DB, nil, func(tx *sql.Tx) error {
						publish(t, ctx, tx, "c")
						for _, end := range []string{"ROLLBACK TO", "RELEASE"} {
							must(t, errorOf(tx.Exec("SAVEPOINT s")))
							publish(t, ctx, tx, end[1:2])
							must(t, errorOf(tx.Exec(end+" SAVEPOINT s")))
						}
						return result
					}), result)
				}
				handle := assentsql.New(db.resource, db.pool).In(assent.FromContext(ctx))
				is(t, handle.Savepoint(ctx, func() error {
					publish(t, ctx, handle, "x")
					return errBody
				}), errBody)
				publish(t, ctx, handle, "d")
				return nil
			}))
			o.holds("abcEd")
		}
		pool := openPool(t, "")
		must(t, o.client.Scope(ctx, func(ctx context.Context) error {
			return pgx.BeginFunc(ctx, pool, func(outer pgx.Tx) error {
				for _, result := range []error{nil, errBody} {
					is(t, pgx.BeginFunc(ctx, outer, func(inner pgx.Tx) error {
						must(t, errorOf(assentpgx.Publish(ctx, inner, event("a"))))
						return result
					}), result)
				}
				return errorOf(assentpgx.Publish(ctx, outer, event("b")))
			})
		}))
		o.holds("ab")
	})
}

func TestPublishInResumedJoins(t *testing.T) {
	inBothModes(t, func(t *testing.T, o outbox) {
		caller := newClient(t, strict(assent.Config{TestMode: o.observers == nil, Logger: quiet}))
		service := newCalled(t, strict(assent.Config{TestMode: o.observers == nil}))
		o.client = service.client
		publishers := []publisher{onSQL(connect(t, "mysql")), onSQL(connect(t, "pgx/v5")), throughAgent(pg), throughAgent(my)}
		for _, publish := range publishers {
			call := func(ctx context.Context, payload string, result error) error {
				return service.call(ctx, func(ctx context.Context) error {
					if _, err := publish(ctx, event(payload)); err != nil {
						return err
					}
					return result
				}).acknowledge(ctx)
			}
			must(t, caller.Scope(ctx, func(ctx context.Context) error {
				must(t, call(ctx, "a", nil))
				says(t, call(ctx, "x", errBody), errBody.Error())
				return call(ctx, "b", nil)
			}))
			o.holds("ab")
			// The call has effects, so no savepoint of the caller undoes it.
			aborted(t, caller.Scope(ctx, func(ctx context.Context) error {
				is(t, caller.Scope(ctx, func(ctx context.Context) error {
					must(t, call(ctx, "c", nil))
					return errBody
				}), errBody)
				return nil
			}))
			o.holds(map[bool]string{true: "c"}[o.observers == nil]) // In the test mode a join commits at its own end.
		}
	})
}

func TestPublishIsRefused(t *testing.T) {
	inBothModes(t, func(t *testing.T, o outbox) {
		db, pool := connect(t, "mysql"), openPool(t, "")
		unwrapped := openSQL(t, "mysql", addresses[my])
		for i, c := range []struct {
			text    string
			publish func(context.Context) error
		}{
			{"payload is nil", func(ctx context.Context) error { return errorOf(assentsql.Publish(ctx, db, event(nil))) }},
			{"payload is nil", func(ctx context.Context) error { return errorOf(throughAgent(pg)(ctx, event(nil))) }},
			{"outside an Assent", func(ctx context.Context) error { return errorOf(assentsql.Publish(ctx, unwrapped, event(""))) }},
			{"application's connection", func(ctx context.Context) error { return errorOf(throughAgent(my)(ctx, event(""))) }},
			{"read-only", func(ctx context.Context) error {
				return pgx.BeginTxFunc(ctx, pool, pgx.TxOptions{AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
					return errorOf(assentpgx.Publish(ctx, tx, event("")))
				})
			}},
		} {
			is(t, o.client.Scope(ctx, func(ctx context.Context) error {
				publish(t, ctx, db, fmt.Sprint(i))
				says(t, c.publish(ctx), c.text)
				return nil
			}), assent.ErrAborted, assent.ErrInvalid)
		}
		outside := assent.WithoutTransaction(ctx)
		is(t, errorOf(assentsql.Publish(outside, db, event(""))), assent.ErrInvalid)
		is(t, errorOf(assentpgx.Publish(ctx, pool, event(""))), assent.ErrInvalid)
		is(t, errorOf(throughAgent(pg)(ctx, event(""))), assent.ErrInvalid)
		is(t, errorOf(onHandle(assentsql.New(my, db.pool))(ctx, event(""))), assent.ErrInvalid)
		is(t, inTx(outside, db.DB, nil, func(tx *sql.Tx) error {
			return errorOf(assentsql.Publish(outside, tx, event("")))
		}), assent.ErrInvalid)

		var ended *assent.Tx
		must(t, o.client.Run(ctx, func(tx *assent.Tx) error {
			ended = tx
			return nil
		}))
		is(t, errorOf(ended.Publish(ctx, pg, event("x"))), assent.ErrTxDone)
		is(t, errorOf(onHandle(assentsql.New(my, db.pool))(ended.Context(), event("x"))), assent.ErrTxDone)

		// No savepoint undoes a statement through an agent.
		aborted(t, o.client.Scope(ctx, func(ctx context.Context) error {
			is(t, o.client.Scope(ctx, func(ctx context.Context) error {
				must(t, errorOf(throughAgent(pg)(ctx, event("x"))))
				return errBody
			}), errBody)
			return nil
		}))

		service := newCalled(t, strict(assent.Config{TestMode: o.observers == nil}))
		caller := newClient(t, strict(assent.Config{TestMode: o.observers == nil, Logger: quiet}))
		says(t, caller.Scope(ctx, func(ctx context.Context) error {
			return service.call(ctx, func(ctx context.Context) error {
				return inTx(ctx, db.DB, &sql.TxOptions{ReadOnly: true}, func(tx *sql.Tx) error {
					return errorOf(assentsql.Publish(ctx, tx, event("x")))
				})
			}).err
		}), "read-only")
		o.holds("")
	})
}

func TestPublishWithoutAnOutboxNamesTheRemedy(t *testing.T) {
	client := newClient(t, assent.Config{})
	forEachPublisher(t, func(t *testing.T, resource string, publish publisher) {
		err := client.Run(ctx, func(tx *assent.Tx) error { return errorOf(publish(tx.Context(), event(""))) })
		says(t, err, "assentctl resource init "+resource+" --outbox")
		says(t, errors.New(aborted(t, err).DatabaseCode), map[string]string{pg: "42883", my: "1305"}[resource])
	})
}

func TestPublishWithoutAGrantNamesTheRemedy(t *testing.T) {
	o, user := newOutbox(t, assent.Config{}), "user_"+own.NewID()[:12]
	must(t, errorOf(o.observers[pg].Exec("CREATE ROLE "+user+" LOGIN")))
	must(t, errorOf(o.observers[my].Exec("CREATE USER "+user+"@'127.0.0.1'")))
	must(t, errorOf(o.observers[my].Exec("GRANT SELECT ON outbox.* TO "+user+"@'127.0.0.1'")))
	t.Setenv("GO_TEST_POSTGRESQL_USER", user)
	pool, err := sql.Open("mysql", user+"@tcp("+addresses[my]+")/outbox")
	must(t, err)
	defer pool.Close()
	for _, db := range []*sql.DB{connect(t, "postgres").DB, assentsql.OpenDB(my, pool)} {
		says(t, o.client.Scope(ctx, func(ctx context.Context) error {
			return errorOf(assentsql.Publish(ctx, db, event("")))
		}), "grant EXECUTE on assent_publish_message")
	}
}

func TestPublishPassesOnTheErrorsOfTheDatabase(t *testing.T) {
	o := newOutbox(t, assent.Config{})
	for _, publish := range []publisher{onSQL(connect(t, "mysql")), onSQL(connect(t, "postgres")), throughAgent(pg), throughAgent(my)} {
		err := o.client.Run(ctx, func(tx *assent.Tx) error {
			must(t, errorOf(publish(tx.Context(), event("a"))))
			return errorOf(publish(tx.Context(), assent.Message{Destination: "absent", Payload: ""}))
		})
		says(t, err, `unknown destination "absent"`)
		equal(t, strings.Contains(err.Error(), "assentctl"), false)
		o.holds("")
	}
}

func TestPublishOnceDespiteRetries(t *testing.T) {
	inBothModes(t, func(t *testing.T, o outbox) {
		db, attempts := connect(t, "pgx/v5"), 0
		must(t, o.client.Scope(ctx, func(ctx context.Context) error {
			attempts++
			buffer := []byte(fmt.Sprint(attempts))
			must(t, errorOf(assentsql.Publish(ctx, db, event(buffer))))
			if buffer[0] = 'x'; attempts == 1 {
				return db.exec(ctx, "DO $$ BEGIN RAISE serialization_failure; END $$")
			}
			return nil
		}, assent.RetryFor(hang)))
		o.holds("2")
	})
}

func TestPublishInsideTheTransactionOfATest(t *testing.T) {
	o := newOutbox(t, assent.Config{TestMode: true, Safeguards: true})
	for _, name := range []string{"mysql", "pgx/v5"} {
		is(t, inTx(assent.WithoutTransaction(ctx), connect(t, name).DB, nil, func(tx *sql.Tx) error {
			for result, want := range map[error]string{nil: "a", errBody: ""} {
				is(t, o.client.Scope(ctx, func(ctx context.Context) error {
					publish(t, ctx, tx, "a")
					is(t, o.client.Scope(ctx, func(ctx context.Context) error {
						publish(t, ctx, tx, "x")
						return errBody
					}), errBody)
					o.holds("")
					return result
				}), result)
				o.holds(want)
			}
			return errBody
		}), errBody)
	}
	defer func() { equal(t, fmt.Sprint(recover()), "assent: Published needs Config.TestMode") }()
	newClient(t, assent.Config{}).Published()
}
