package assent

import (
	"database/sql"
	"database/sql/driver"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"time"
	"unicode/utf8"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/sqltext"
	"assent.example/assent.git/clients/go/internal/values"
)

// Statement is one statement for an agent, with its database's placeholders: $1 on PostgreSQL, and ? on
// MariaDB and MySQL. Args may also contain Expect and Last.
type Statement struct {
	Resource string
	SQL      string
	Args     []any
}

// Stmt returns a Statement.
func Stmt(resource, sql string, args ...any) Statement { return Statement{resource, sql, args} }

// Expect, among the arguments of a statement, aborts the transaction unless the statement changes or returns
// exactly this many rows.
type Expect uint64

// Last, among the arguments of a statement, declares that the transaction has no more work for this resource. The agent
// prepares the branch at once, which saves a round trip at the commit.
type Last struct{}

// Decimal is an exact number, such as "12.50". MariaDB and MySQL would compute with a string as a float.
type Decimal string

// encoded is a statement as it is sent.
type encoded struct {
	wire   *pb.Statement
	expect *uint64
	last   bool
}

func (s Statement) encode() (encoded, error) {
	e := encoded{wire: &pb.Statement{Sql: s.SQL}}
	if err := firstError(checkResources(s.Resource), checkText("the statement", s.SQL, 1<<20)); err != nil {
		return e, err
	}
	for _, arg := range s.Args {
		switch arg := arg.(type) {
		case Expect:
			e.expect = (*uint64)(&arg)
		case Last:
			e.last = true
		default:
			value, err := encodeValue(arg, s.SQL)
			if err != nil {
				return e, values.Invalid("%s: parameter %d: %v", s.Resource, len(e.wire.Parameters)+1, err)
			}
			e.wire.Parameters = append(e.wire.Parameters, value)
		}
	}
	return e, nil
}

// encodeValue accepts the same types as database/sql. Messages omit the value, which may be confidential.
func encodeValue(arg any, query string) (*pb.Value, error) {
	if pointer := reflect.ValueOf(arg); pointer.Kind() == reflect.Pointer && !pointer.IsNil() {
		if _, converts := arg.(driver.Valuer); !converts {
			return encodeValue(pointer.Elem().Interface(), query)
		}
	}
	switch arg := arg.(type) {
	case Decimal:
		return &pb.Value{Kind: &pb.Value_Text{Text: printable(string(arg), len(arg))}, Decimal: true}, nil
	case uint64:
		if arg > math.MaxInt64 {
			return encodeValue(Decimal(strconv.FormatUint(arg, 10)), query)
		}
	case uint:
		return encodeValue(uint64(arg), query)
	case json.RawMessage:
		if arg != nil {
			return encodeValue(string(arg), query)
		}
	case sql.NamedArg:
		return nil, fmt.Errorf("named parameters are not supported: pass %q by position", arg.Name)
	}
	converted, err := driver.DefaultParameterConverter.ConvertValue(arg)
	if err != nil {
		return nil, fmt.Errorf("%v: pass a number, string, bool, []byte, time.Time or driver.Valuer", err)
	}
	switch value := converted.(type) {
	case nil:
		return &pb.Value{}, nil
	case bool:
		return &pb.Value{Kind: &pb.Value_Boolean{Boolean: value}}, nil
	case int64:
		return &pb.Value{Kind: &pb.Value_Integer{Integer: value}}, nil
	case float64:
		return &pb.Value{Kind: &pb.Value_Real{Real: value}}, nil
	case []byte:
		if value == nil {
			return &pb.Value{}, nil
		}
		return &pb.Value{Kind: &pb.Value_Blob{Blob: value}}, nil
	case string:
		if !utf8.ValidString(value) {
			return nil, fmt.Errorf("the string is not valid UTF-8: pass binary data as []byte")
		}
		return &pb.Value{Kind: &pb.Value_Text{Text: value}}, nil
	case time.Time:
		if sqltext.HasNumberedParameters(query) {
			return encodeValue(value.Format(timestampLayout+"-07:00:00"), query)
		}
		return encodeValue(value.UTC().Format(timestampLayout), query) // MariaDB accepts no offset.
	}
	return nil, fmt.Errorf("the type %T is not supported: pass it as a string or Decimal", arg)
}
