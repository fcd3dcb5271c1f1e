package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"

	"assent.example/assent.git/clients/go/assent"
)

func arguments(c command) (args []any) {
	if c.Decimal != "" {
		args = append(args, assent.Decimal(c.Decimal))
	}
	if c.Expect != nil {
		args = append(args, assent.Expect(*c.Expect))
	}
	return args
}

func (d *driver) runBatch(c command) (counts []int64, err error) {
	var statements []assent.Statement
	for _, one := range c.Statements {
		statements = append(statements, assent.Stmt(one.Resource, one.SQL, arguments(one)...))
	}
	batch, err := d.client.Batch(d.ctx, statements, d.options(c)...)
	if errors.Is(err, assent.ErrAlreadyCommitted) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	for _, result := range batch.Results {
		counts = append(counts, result.RowsAffected)
	}
	return counts, nil
}

func (d *driver) batch(c command) (counts []int64, err error) {
	var statements []assent.Statement
	for _, one := range c.Statements {
		statements = append(statements, assent.Stmt(c.Resource, one.SQL, arguments(one)...))
	}
	results, err := d.tx.ExecBatch(d.ctx, statements...)
	for _, result := range results {
		counts = append(counts, result.RowsAffected)
	}
	return counts, err
}

func (d *driver) resultSets(c command) (sets [][]json.Number, err error) {
	rows, err := d.queryInWay(c)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for more := true; more; more = rows.NextResultSet() {
		table, err := readSet(rows)
		if err != nil {
			return nil, err
		}
		column := []json.Number{}
		for _, row := range table {
			column = append(column, json.Number(row[0]))
		}
		sets = append(sets, column)
	}
	return sets, rows.Err()
}

func (d *driver) queryInWay(c command) (*sql.Rows, error) {
	switch c.Way {
	case "stream":
		return d.tx.Query(d.ctx, c.Resource, c.SQL, 5)
	case "batch":
		results, err := d.tx.ExecBatch(d.ctx, assent.Stmt(c.Resource, c.SQL, 5))
		if err != nil {
			return nil, err
		}
		return results[0].Rows()
	}
	result, err := d.tx.Exec(d.ctx, c.Resource, c.SQL, 5)
	if err != nil {
		return nil, err
	}
	return result.Rows()
}

func (d *driver) ask(c command) (column []string, err error) {
	result, err := d.client.Ask(d.ctx, c.SQL, assent.AskOptions{Resources: c.Resources, Reduce: c.Reduce, Timeout: patience})
	if err != nil {
		return nil, err
	}
	rows, err := result.Rows()
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	table, err := readSet(rows)
	for _, row := range table {
		column = append(column, row[len(row)-1])
	}
	return column, err
}

func firstField(q querier, query string, args ...any) (any, error) {
	rows, err := q.QueryContext(context.Background(), query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	table, err := readSet(rows)
	if err != nil || len(table) == 0 {
		return nil, err
	}
	return table[0][0], nil
}

// readSet returns the rest of the current result set as text.
func readSet(rows *sql.Rows) (table [][]string, err error) {
	columns, _ := rows.Columns()
	for rows.Next() {
		row, fields := make([]string, len(columns)), make([]any, len(columns))
		for i := range row {
			fields[i] = &row[i]
		}
		if err := rows.Scan(fields...); err != nil {
			return nil, err
		}
		table = append(table, row)
	}
	return table, rows.Err()
}
