package drivers

import (
	"context"
	"reflect"
	"strconv"
	"sync"
	"time"
)

const (
	closeTimeout = time.Second

	pgx5CacheStatement = 1 // pgx.QueryExecModeCacheStatement.
	pgx4ModePrepare    = 0 // stmtcache.ModePrepare.
)

// Wire is a *pgconn.PgConn.
type Wire interface {
	PID() uint32
	TxStatus() byte
	IsBusy() bool
	IsClosed() bool
	CancelRequest(context.Context) error
	Close(context.Context) error
}

// Pgx is a Conn of pgx 4 or 5.
type Pgx struct {
	Wire      Wire
	Native    any    // The *pgx.Conn.
	OnRelease func() // Returns it to its pool, if it has one.
}

// pgxOf returns nil unless driverConn belongs to pgx's driver for database/sql.
func pgxOf(driverConn any) *Pgx {
	if native := result(methodOf(reflect.ValueOf(driverConn), "Conn")); native.IsValid() {
		if value := result(methodOf(native, "PgConn")); value.IsValid() {
			if wire, ok := value.Interface().(Wire); ok {
				return &Pgx{Wire: wire, Native: native.Interface()}
			}
		}
	}
	return nil
}

type methodName struct {
	receiver reflect.Type
	name     string
}

var methodIndexes sync.Map // The index of each methodName, or -1.

// methodOf is Value.MethodByName, which is too slow to call for each transaction.
func methodOf(receiver reflect.Value, name string) reflect.Value {
	key := methodName{receiver.Type(), name}
	index, known := methodIndexes.Load(key)
	if !known {
		index = -1
		if method, found := key.receiver.MethodByName(name); found {
			index = method.Index
		}
		methodIndexes.Store(key, index)
	}
	if index == -1 {
		return reflect.Value{}
	}
	return receiver.Method(index.(int))
}

// result calls a method that returns only a pointer. Otherwise, or if that is nil, it returns an invalid value.
func result(method reflect.Value) reflect.Value {
	if method.IsValid() && method.Type().NumIn() == 0 && method.Type().NumOut() == 1 {
		if value := method.Call(nil)[0]; value.Kind() == reflect.Pointer && !value.IsNil() {
			return value
		}
	}
	return reflect.Value{}
}

// Key implements Conn.
func (c *Pgx) Key() any { return c.Wire }

// Identify asks the server, because a pooler makes up the process id in the login message.
func (c *Pgx) Identify(ctx context.Context) (Identity, error) {
	id, err := c.Value(ctx, backendPIDQuery)
	direct := id == strconv.FormatUint(uint64(c.Wire.PID()), 10)
	return Identity{PostgreSQL: true, ID: id, Tells: true, SeesNotices: c.errorType() != nil,
		KeepsPlans: direct && c.cachesStatements()}, err
}

// cachesStatements reports whether the application lets pgx keep named prepared statements.
func (c *Pgx) cachesStatements() bool {
	native := reflect.ValueOf(c.Native)
	config := result(methodOf(native, "Config"))
	if !config.IsValid() {
		return false
	} else if mode := config.Elem().FieldByName("DefaultQueryExecMode"); mode.IsValid() {
		return mode.Int() == pgx5CacheStatement
	}
	cacheOf := methodOf(native, "StatementCache")
	if !cacheOf.IsValid() || config.Elem().FieldByName("PreferSimpleProtocol").Bool() {
		return false
	}
	cache, exists := cacheOf.Call(nil)[0].Interface().(interface{ Mode() int })
	return exists && cache.Mode() == pgx4ModePrepare
}

// Exec implements Conn.
func (c *Pgx) Exec(ctx context.Context, sql string) error {
	_, err := c.Value(ctx, sql)
	return err
}

// Value calls PgConn.Exec(ctx, sql).ReadAll(), whose types differ between the versions.
func (c *Pgx) Value(ctx context.Context, sql string) (string, error) {
	reader := methodOf(reflect.ValueOf(c.Wire), "Exec").Call([]reflect.Value{reflect.ValueOf(ctx), reflect.ValueOf(sql)})[0]
	returned := methodOf(reader, "ReadAll").Call(nil)
	if err, _ := returned[1].Interface().(error); err != nil {
		return "", err
	}
	for i := 0; i < returned[0].Len(); i++ {
		for _, row := range returned[0].Index(i).Elem().FieldByName("Rows").Interface().([][][]byte) {
			if len(row) > 0 && len(row[0]) > 0 {
				return string(row[0]), nil
			}
		}
	}
	return "", nil
}

// Status implements Conn.
func (c *Pgx) Status() byte {
	if c.Wire.IsBusy() {
		return 'T' // The application is reading rows outside the transaction.
	}
	return c.Wire.TxStatus()
}

// Closed implements Conn.
func (c *Pgx) Closed() bool { return c.Wire.IsClosed() }

// Release implements Conn.
func (c *Pgx) Release() {
	if c.OnRelease != nil {
		c.OnRelease()
	}
}

// Discard implements Conn. A pool destroys a closed connection.
func (c *Pgx) Discard() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	c.Wire.Close(ctx)
	c.Release()
}
