package assentpgx

import (
	"assent.example/assent.git/clients/go/internal/branch/pgxshared"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
)

// buffer holds the unread rows of a query whose connection another statement needed.
type buffer struct {
	futureRows
	types   *pgtype.Map
	fields  []pgconn.FieldDescription
	current [][]byte
	unread  [][][]byte
	tag     pgconn.CommandTag
	err     error
}

// newBuffer reads and closes the source. started says that Next has returned a row, which may not be scanned yet.
func newBuffer(source nativeRows, types *pgtype.Map, started bool) *buffer {
	b := &buffer{types: pgtype.NewMap(), fields: append([]pgconn.FieldDescription(nil), source.FieldDescriptions()...)}
	b.types.TryWrapScanPlanFuncs = types.TryWrapScanPlanFuncs
	for _, field := range b.fields {
		if t, known := types.TypeForOID(field.DataTypeOID); known {
			copyType(b.types, t)
		}
	}
	if started {
		b.current = pgxshared.CopyRow(source.RawValues())
	}
	for source.Next() {
		b.unread = append(b.unread, pgxshared.CopyRow(source.RawValues()))
	}
	source.Close()
	b.tag, b.err = source.CommandTag(), source.Err()
	return b
}

// copyType registers a type and its parts. The connection's own map is not safe for concurrent use.
func copyType(to *pgtype.Map, t *pgtype.Type) {
	switch codec := t.Codec.(type) {
	case *pgtype.EnumCodec: // It has a cache.
		t = &pgtype.Type{Name: t.Name, OID: t.OID, Codec: &pgtype.EnumCodec{}}
	case *pgtype.ArrayCodec:
		array := *codec
		copyType(to, codec.ElementType)
		array.ElementType, _ = to.TypeForOID(codec.ElementType.OID)
		t = &pgtype.Type{Name: t.Name, OID: t.OID, Codec: &array}
	case *pgtype.RangeCodec:
		copyType(to, codec.ElementType)
	case *pgtype.MultirangeCodec:
		copyType(to, codec.ElementType)
	case *pgtype.CompositeCodec:
		composite := &pgtype.CompositeCodec{}
		for _, field := range codec.Fields {
			copyType(to, field.Type)
			field.Type, _ = to.TypeForOID(field.Type.OID)
			composite.Fields = append(composite.Fields, field)
		}
		t = &pgtype.Type{Name: t.Name, OID: t.OID, Codec: composite}
	}
	to.RegisterType(t)
}

func (b *buffer) Next() bool {
	if len(b.unread) == 0 {
		return false
	}
	b.current, b.unread = b.unread[0], b.unread[1:]
	return true
}

func (b *buffer) Scan(dest ...any) error {
	if len(dest) == 1 {
		if scanner, scansRow := dest[0].(pgx.RowScanner); scansRow {
			return scanner.ScanRow(b)
		}
	}
	return pgx.ScanRow(b.types, b.fields, b.current, dest...)
}

func (b *buffer) Values() (values []any, err error) {
	values = make([]any, len(b.current))
	for i, raw := range b.current {
		field := b.fields[i]
		switch t, known := b.types.TypeForOID(field.DataTypeOID); {
		case raw == nil:
		case known:
			if values[i], err = t.Codec.DecodeValue(b.types, field.DataTypeOID, field.Format, raw); err != nil {
				return nil, err
			}
		case field.Format == pgx.TextFormatCode:
			values[i] = string(raw)
		default:
			values[i] = raw
		}
	}
	return values, nil
}

func (b *buffer) FieldDescriptions() []pgconn.FieldDescription { return b.fields }
func (b *buffer) RawValues() [][]byte                          { return b.current }
func (b *buffer) CommandTag() pgconn.CommandTag                { return b.tag }
func (b *buffer) TypeMap() *pgtype.Map                         { return b.types }
func (b *buffer) Conn() *pgx.Conn                              { return nil }
func (b *buffer) Err() error                                   { return b.err }
func (b *buffer) Close()                                       {}
