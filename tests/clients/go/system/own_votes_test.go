package system

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	pb "assent.example/assent.git/clients/go/assentv1"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/lib/pq"
	"google.golang.org/grpc"
)

func init() { assentsql.WatchPQNotices(pq.NoticeHandler, pq.SetNoticeHandler) }

// voteMeter also records the data that the sessions send to the coordinator, and can change the SQL that they receive.
type voteMeter struct {
	*meter
	mu      sync.Mutex
	held    map[string]*pb.AppHeld // Of the last Begin, by resource.
	tickets []*pb.Ticket           // Of the last Commit.
	rewrite func(*pb.RegisteredBranch)
}

func newVoteMeter(t *testing.T, postgresql flavor) *voteMeter {
	m := &voteMeter{held: map[string]*pb.AppHeld{}}
	m.meter = newMeter(t, postgresql, assent.Config{DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(m.intercept)}})
	return m
}

func forEachVoteMeter(t *testing.T, test func(*testing.T, *voteMeter)) {
	for _, f := range flavors {
		if f.resource == pg && f.name != wrapped.name {
			t.Run(f.name, func(t *testing.T) { test(t, newVoteMeter(t, f)) })
		}
	}
}

func (m *voteMeter) intercept(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn,
	invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	if begin, ok := request.(*pb.BeginRequest); ok && m.rewrite != nil {
		for _, branch := range begin.Branches { // The reply then has each text, once.
			branch.AppHeld.Templates, branch.AppHeld.Plans = false, false
		}
	}
	err := invoke(ctx, method, request, reply, conn, options...)
	m.mu.Lock()
	defer m.mu.Unlock()
	switch request := request.(type) {
	case *pb.CommitRequest:
		m.tickets = request.Tickets
	case *pb.BeginRequest:
		for i, branch := range reply.(*pb.BeginReply).Branches {
			if m.held[branch.Resource] = request.Branches[i].AppHeld; m.rewrite != nil {
				m.rewrite(branch)
			}
		}
	}
	return err
}

// ticket returns nil unless the resource's session has voted in the last Commit.
func (m *voteMeter) ticket(resource string) *pb.Ticket {
	for _, ticket := range m.tickets {
		if strings.Contains(ticket.Gid, resource) {
			return ticket
		}
	}
	return nil
}

// transferWith sends Begin, and changes one branch's statements unless change is nil.
func (m *voteMeter) transferWith(resource string, change func(*pb.BranchStatements)) {
	m.rewrite = func(branch *pb.RegisteredBranch) {
		if branch.Resource == resource && change != nil {
			change(branch.Statements)
		}
	}
	m.transfer(assent.IdempotencyKey(fmt.Sprint(m.name, m.rows)))
}

func withPosition(query string) func(*pb.BranchStatements) {
	return func(s *pb.BranchStatements) { s.Steps.Position = query }
}

// These tests also run on MySQL.
func TestOwnVotesOnXA(t *testing.T) {
	m := newVoteMeter(t, libPQ)
	isMySQL := !strings.Contains(m.column(my, "SELECT version()")[0], "MariaDB")
	want := cost{"Commit", twoPhases, twoPhases, 1, 0}
	if isMySQL {
		want.my = "begin insert end primary prepare mark primary commit"
	}
	m.transfer()
	m.transfer()
	equal(t, m.measure(func() { m.transfer() }), want)
	equal(t, m.ticket(my).GetPosition() != "", isMySQL)

	m.transferWith(my, withPosition(""))
	equal(t, m.ticket(my) == nil, isMySQL) // Nothing else checks MySQL's mark.
	m.transferWith(my, withPosition("SELECT no_such_column"))
	equal(t, m.ticket(my), nil)
	m.transferWith(my, withPosition(`SELECT CONCAT(@assent_mark, ' a b,\nc')`))
	equal(t, m.ticket(my).GetPosition(), "a b,\nc")

	before := m.held[my]
	m.transferWith(my, withPosition("SELECT ''"))
	equal(t, m.ticket(my), nil)
	m.transferWith(my, nil)
	equal(t, [3]bool{before.Evidence != "", m.held[my].Evidence != "", m.held[my].Mark == before.Mark}, [3]bool{true, false, false})
	m.holds("12345678", "12345678")
}

func TestOwnVotesOfPromotedScopes(t *testing.T) {
	forEachVotingOrder(t, func(t *testing.T, m pairMeter) {
		for row, agentVotes := range []int{2, 0} {
			equal(t, m.measure(func() {
				must(t, m.client.Scope(ctx, func(ctx context.Context) error {
					must(t, m.first.exec(ctx, m.insert(fmt.Sprint(row))))
					return m.second.exec(ctx, m.insert(fmt.Sprint(row)))
				}))
			}).agentVotes, agentVotes)
		}
		m.holds("01", "01")
	})
}

func TestPositionOnPostgreSQL(t *testing.T) {
	const mark = "SELECT current_setting('assent.mark') || "
	forEachVoteMeter(t, func(t *testing.T, m *voteMeter) {
		m.transfer()
		m.transferWith(pg, withPosition(mark+`E' a b,\nc'`))
		equal(t, m.ticket(pg).GetPosition(), "a b,\nc")
		verified := m.held[pg]
		equal(t, verified.Positions && verified.Evidence != "", true)
		// The first fails before its result is described, and the second after that.
		for _, query := range []string{"SELECT no_such_column", "SELECT 1 / (random() > 2)::int", mark + "' '"} {
			m.transferWith(pg, withPosition(query))
			equal(t, m.ticket(pg), nil)
			equal(t, m.held[pg].Evidence, verified.Evidence)
		}

		m.transferWith(pg, func(s *pb.BranchStatements) { s.Prepare[0] = mark + "' '" })
		equal(t, m.ticket(pg), nil)
		m.transferWith(pg, nil)
		equal(t, [2]string{m.held[pg].Mark, m.held[pg].Evidence}, [2]string{verified.Mark, ""})

		m.transferWith(pg, withPosition("SELECT 'another 0/1'"))
		equal(t, m.ticket(pg), nil)
		m.transferWith(pg, nil)
		equal(t, m.held[pg].Mark != verified.Mark && m.held[pg].Evidence == "", true)
		m.holds("123456789", "123456789")
	})
}

// atPrepare makes each PREPARE after an insert run these statements of PL/pgSQL.
func (k *table) atPrepare(statements string) {
	k.exec(pg, fmt.Sprintf("CREATE FUNCTION %[1]s() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN %[2]s; RETURN NULL; END$$; "+
		"CREATE CONSTRAINT TRIGGER late AFTER INSERT ON %[1]s INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION %[1]s()",
		k.name, statements))
}

func TestErrorOfPrepareIsTheDrivers(t *testing.T) {
	forEachVoteMeter(t, func(t *testing.T, m *voteMeter) {
		m.atPrepare("RAISE check_violation USING DETAIL = 'the detail'")
		var atCommit, atPrepare interface{ SQLState() string }
		equal(t, errors.As(m.pg.outside(m.insert("a")), &atCommit), true)
		equal(t, errors.As(aborted(t, m.write([]database{m.pg, m.my})).Err, &atPrepare), true)
		equal(t, reflect.TypeOf(atPrepare) == reflect.TypeOf(atCommit), true)
		equal(t, atPrepare.SQLState(), "23514")
		equal(t, reflect.ValueOf(atPrepare).Elem().FieldByName("Detail").String(), "the detail")
		must(t, m.pg.outside("SELECT 1"))
		m.holds("", "")
	})
}

func TestDeadlineInterruptsPrepare(t *testing.T) {
	k, db := newTable(t), openPgx5(t, addresses[pg])
	k.atPrepare("PERFORM pg_sleep(3600)")
	t.Parallel()
	aborted(t, newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error { return db.exec(ctx, tx, k.insert("a")) },
		once, assent.Using(db), assent.Timeout(time.Second)))
	must(t, db.outside("SELECT 1"))
	k.holds("", "")
}

func TestApplicationKeepsItsNotices(t *testing.T) {
	var notices []string
	connector, err := pq.NewConnector(postgresqlURL(addresses[pg]))
	must(t, err)
	config, err := pgx.ParseConfig(postgresqlURL(addresses[pg]))
	must(t, err)
	config.OnNotice = func(_ *pgconn.PgConn, notice *pgconn.Notice) { notices = append(notices, notice.Message) }
	for _, pool := range []*sql.DB{stdlib.OpenDB(*config), sql.OpenDB(pq.ConnectorWithNoticeHandler(connector,
		func(notice *pq.Error) { notices = append(notices, notice.Message) }))} {
		defer pool.Close()
		notices = nil
		m := newVoteMeter(t, flavor{open: func(*testing.T, string) database { return sqlDatabase(pg, pool) }})
		m.atPrepare("IF NEW.id = '2' THEN RAISE WARNING 'in PREPARE'; END IF")
		for _, votes := range []bool{false, false, true} {
			m.transfer()
			equal(t, m.ticket(pg) != nil, votes)
		}
		must(t, m.pg.outside("DO $$BEGIN RAISE NOTICE 'later'; END$$"))
		equal(t, strings.Join(notices, ", "), "in PREPARE, later")
	}
}
