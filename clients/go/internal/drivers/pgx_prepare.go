package drivers

import (
	"context"
	"encoding/binary"
	"errors"
	"reflect"
	"sync"
)

// This file reads the reply to PREPARE TRANSACTION with PgConn.ReceiveMessage. PgConn.Exec shows notices only
// to Config.OnNotice, which belongs to the application. ReceiveMessage calls that function too.

var errorTypes sync.Map // The type of pgconn.PgError, or nil, for each type of Wire.

// RegisterPgError takes a *pgconn.PgConn and a *pgconn.PgError of a version for which findErrorType fails.
func RegisterPgError(wire Wire, pgError error) {
	errorTypes.Store(reflect.TypeOf(wire), reflect.TypeOf(pgError).Elem())
}

func (c *Pgx) errorType() reflect.Type {
	wire := reflect.TypeOf(c.Wire)
	found, known := errorTypes.Load(wire)
	if !known {
		found, _ = errorTypes.LoadOrStore(wire, findErrorType(wire))
	}
	errorType, _ := found.(reflect.Type)
	return errorType
}

// findErrorType follows the exported declarations of pgx 5 to the parameter of Hijack().Config.OnPgError.
func findErrorType(wire reflect.Type) reflect.Type {
	hijack, found := wire.MethodByName("Hijack")
	if !found {
		return nil
	}
	config, found := hijack.Type.Out(0).Elem().FieldByName("Config")
	if !found {
		return nil
	}
	handler, found := config.Type.Elem().FieldByName("OnPgError")
	if !found {
		return nil
	}
	return handler.Type.In(1).Elem()
}

// Prepare implements Conn.
func (c *Pgx) Prepare(ctx context.Context, sql string) (reply PrepareReply, err error) {
	if err := ctx.Err(); err != nil {
		return reply, err
	} else if c.Wire.IsBusy() || c.Wire.IsClosed() {
		return reply, errors.New("the connection is busy or closed")
	}
	if err := c.sendQuery(ctx, sql); err != nil {
		c.interrupt()
		return reply, err
	}
	receive, arguments := methodOf(reflect.ValueOf(c.Wire), "ReceiveMessage"), []reflect.Value{reflect.ValueOf(ctx)}
	for {
		returned := receive.Call(arguments)
		if lost, _ := returned[1].Interface().(error); lost != nil {
			c.interrupt()
			return reply, lost
		}
		switch message := returned[0].Elem().Elem(); message.Type().Name() {
		case "DataRow":
			if fields := message.FieldByName("Values"); fields.Len() > 0 {
				reply.addValue(string(fields.Index(0).Bytes()))
			}
		case "CommandComplete":
			reply.addTag(string(message.FieldByName("CommandTag").Bytes()))
		case "ErrorResponse":
			err = c.pgError(message)
		case "ReadyForQuery":
			return reply, err
		case "RowDescription", "ParameterStatus", "NotificationResponse":
		default: // NoticeResponse.
			reply.Warned = true
		}
	}
}

func (c *Pgx) sendQuery(ctx context.Context, sql string) error {
	if pgx4, ok := c.Wire.(interface {
		SendBytes(context.Context, []byte) error
	}); ok {
		header := binary.BigEndian.AppendUint32([]byte{'Q'}, uint32(4+len(sql)+1))
		return pgx4.SendBytes(ctx, append(append(header, sql...), 0))
	}
	frontend := result(methodOf(reflect.ValueOf(c.Wire), "Frontend"))
	send := methodOf(frontend, "SendQuery")
	query := reflect.New(send.Type().In(0).Elem())
	query.Elem().FieldByName("String").SetString(sql)
	send.Call([]reflect.Value{query})
	return frontend.Interface().(interface{ Flush() error }).Flush() // It fits the socket's empty buffer.
}

// pgError returns the *pgconn.PgError that PgConn.Exec would return.
func (c *Pgx) pgError(response reflect.Value) error {
	pgError := reflect.New(c.errorType())
	for _, field := range reflect.VisibleFields(c.errorType()) {
		if value := response.FieldByName(field.Name); field.IsExported() && value.IsValid() && value.Type() == field.Type {
			pgError.Elem().FieldByIndex(field.Index).Set(value)
		}
	}
	return pgError.Interface().(error)
}

// interrupt cancels the statement and closes the connection, as PgConn.Exec does if it can't read a whole reply.
func (c *Pgx) interrupt() {
	if c.Wire.IsClosed() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = c.Wire.CancelRequest(ctx) // Otherwise the agent ends the session.
	c.Wire.Close(ctx)
}
