package drivers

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
	"assent.example/assent.git/clients/go/internal/generated/dberrors"
)

// Error is a driver's error, in the terms of the error table.
type Error struct {
	Code    string // SQLSTATE, or "errno/SQLSTATE" or errno on MariaDB and MySQL.
	Message string
	Err     error
	socket  bool
}

// Describe accepts nil, which has no conditions.
func Describe(err error) Error {
	if err == nil {
		return Error{}
	}
	e := Error{Message: err.Error(), Err: err}
	var postgresql interface{ SQLState() string }
	if errno, state := mysqlCode(err); errno != 0 {
		e.Code = strings.TrimSuffix(fmt.Sprint(errno, "/", state), "/")
	} else if errors.As(err, &postgresql) {
		e.Code = postgresql.SQLState()
	}
	e.socket = e.Code == "" && isSocketError(err)
	return e
}

// DescribeCall is Describe for a call of the application. The text of an error without a code is ignored,
// because it may come from a Valuer or Scanner, or quote data.
func DescribeCall(err error) Error {
	e := Describe(err)
	if e.Code == "" {
		e.Message = ""
	}
	return e
}

// Cause classifies the error.
func (e Error) Cause(phase dberrors.Phase) pb.BranchCause {
	cause := dberrors.CauseOf(phase, e.Code, e.Message)
	if e.socket && cause == pb.BranchCause_BRANCH_CAUSE_STATEMENT_FAILED {
		return pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST
	}
	return cause
}

// Has reports whether the error establishes the condition.
func (e Error) Has(condition dberrors.Condition, phase dberrors.Phase) bool {
	return dberrors.Has(condition, phase, e.Code, e.Message)
}

func isSocketError(err error) bool {
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return false
	}
	var network net.Error
	return errors.Is(err, driver.ErrBadConn) || errors.Is(err, sql.ErrConnDone) || errors.Is(err, io.EOF) ||
		errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, &network) ||
		err.Error() == "invalid connection" // mysql.ErrInvalidConn.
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
