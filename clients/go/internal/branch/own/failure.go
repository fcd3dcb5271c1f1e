package own

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"reflect"
	"strings"

	pb "assent.example/assent.git/clients/go/assentv1"
)

// Failure is a reason why a branch cannot commit.
type Failure struct {
	Resource string
	Cause    pb.BranchCause
	Code     string // SQLSTATE, or "errno/SQLSTATE" or errno on MariaDB and MySQL.
	Message  string
	Err      error // The driver's error, if any.
}

func (f *Failure) Error() string { return "assent: " + f.Resource + ": " + f.Message }
func (f *Failure) Unwrap() error { return f.Err }

const (
	statementFailed = pb.BranchCause_BRANCH_CAUSE_STATEMENT_FAILED
	connectionLost  = pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST
	notPrimary      = pb.BranchCause_BRANCH_CAUSE_NOT_PRIMARY
	readOnly        = pb.BranchCause_BRANCH_CAUSE_READ_ONLY_VIOLATION
	serialization   = pb.BranchCause_BRANCH_CAUSE_SERIALIZATION
	deadlock        = pb.BranchCause_BRANCH_CAUSE_DEADLOCK
	lockTimeout     = pb.BranchCause_BRANCH_CAUSE_LOCK_TIMEOUT
	unavailable     = pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE
)

var causeBySQLState = map[string]pb.BranchCause{
	"40001": serialization, "40P01": deadlock, "55P03": lockTimeout, "25006": readOnly, "57P03": unavailable,
	"53200": pb.BranchCause_BRANCH_CAUSE_PREPARED_LIMIT, "25P03": connectionLost,
	"57P01": connectionLost, "57P02": connectionLost, "08003": connectionLost, "08006": connectionLost,
}

var causeByErrno = map[uint64]pb.BranchCause{
	1020: serialization, 1205: lockTimeout, 3572: lockTimeout, 1213: deadlock, 1614: deadlock, 1792: readOnly,
	1836: notPrimary, 1053: connectionLost, 1927: connectionLost, 4031: connectionLost, 3032: unavailable,
	1412: serialization,
}

// classify returns the cause of a driver's error, and the database's code.
func classify(err error) (pb.BranchCause, string) {
	cause, code := classifyByCode(err)
	text := err.Error()
	var network net.Error
	switch {
	case strings.Contains(text, "assent: the server is not the primary"),
		strings.HasPrefix(code, "1290") && strings.Contains(text, "read-only"):
		return notPrimary, code
	case strings.Contains(text, "assent_guard_missing"):
		return serialization, code
	case code != "", errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return cause, code
	case errors.Is(err, driver.ErrBadConn), errors.Is(err, sql.ErrConnDone), errors.Is(err, io.EOF),
		errors.Is(err, io.ErrUnexpectedEOF), errors.As(err, &network), text == "invalid connection":
		return connectionLost, ""
	}
	return statementFailed, ""
}

func classifyByCode(err error) (cause pb.BranchCause, code string) {
	var postgresql interface{ SQLState() string }
	if errno, state := mysqlCode(err); errno != 0 {
		cause, code = causeByErrno[errno], strings.TrimSuffix(fmt.Sprint(errno, "/", state), "/")
	} else if errors.As(err, &postgresql) {
		code = postgresql.SQLState()
		cause = causeBySQLState[code]
	}
	if cause == pb.BranchCause_BRANCH_CAUSE_UNSPECIFIED {
		cause = statementFailed
	}
	return cause, code
}

// mysqlCode reads a *mysql.MySQLError by reflection. It has no accessors, and importing its package would
// register the driver in every program.
func mysqlCode(err error) (errno uint64, state string) {
	for ; err != nil; err = errors.Unwrap(err) {
		value := reflect.Indirect(reflect.ValueOf(err))
		if value.Kind() != reflect.Struct || value.Type().Name() != "MySQLError" || !value.FieldByName("Number").CanUint() {
			continue
		}
		if field := value.FieldByName("SQLState"); field.IsValid() { // Since version 1.7.
			bytes, _ := field.Interface().([5]byte)
			state = strings.Trim(string(bytes[:]), "\x00")
		}
		return value.FieldByName("Number").Uint(), state
	}
	return 0, ""
}

func newFailure(resource, what string, err error) *Failure {
	cause, code := classify(err)
	return &Failure{Resource: resource, Cause: cause, Code: code, Message: what + ": " + err.Error(), Err: err}
}

func says(err error, text string) bool { return err != nil && strings.Contains(err.Error(), text) }
