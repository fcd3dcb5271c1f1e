package main

import (
	"context"
	"fmt"
	"strings"

	"assent.example/assent.git/clients/go/assent"
)

// transfer moves one unit between each PostgreSQL database and MariaDB.
type transfer struct{ id, account int64 }

// amount is the sum that MariaDB receives from each of the others.
func (t transfer) amount() int64 { return 1 - 2*(t.id%2) }

// service is a client and its databases.
type service struct {
	client  *assent.Client
	ledgers []*ledger
}

func (s *service) write(ctx context.Context, t transfer) error {
	for _, ledger := range s.ledgers {
		if err := ledger.write(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

// bank is the services of a mode. In the mode assent, the called one has no databases and is not called.
type bank struct {
	config         assent.Config
	caller, called service
}

func newBank(mode, coordinators string, databases []string) (*bank, error) {
	b := &bank{config: assent.Config{Coordinators: strings.Split(coordinators, ","), ResourceAgents: map[string]string{}}}
	var ledgers []*ledger
	for _, database := range databases {
		ledger, err := parseLedger(database, len(databases)-1)
		if err != nil {
			return nil, err
		}
		ledgers, b.config.ResourceAgents[ledger.resource] = append(ledgers, ledger), ledger.agent
	}
	switch postgresql, mariaDB := ledgers[:len(ledgers)-1], ledgers[len(ledgers)-1:]; mode {
	case "assent":
		b.caller.ledgers = ledgers
	case "join-mariadb":
		b.caller.ledgers, b.called.ledgers = postgresql, mariaDB
	case "join-postgresql":
		b.caller.ledgers, b.called.ledgers = mariaDB, postgresql
	default:
		return nil, fmt.Errorf("the mode is %s: pass assent, join-mariadb or join-postgresql", mode)
	}
	return b, nil
}

func (b *bank) open(workers int) (err error) {
	b.close()
	config := b.config
	config.HeldSessionsMax = workers * len(b.called.ledgers)
	for _, s := range []*service{&b.caller, &b.called} {
		if s.client, err = assent.NewClient(config); err != nil {
			return err
		}
		for _, ledger := range s.ledgers {
			if err := ledger.open(workers); err != nil {
				return err
			}
		}
	}
	return nil
}

// close waits for the held sessions.
func (b *bank) close() {
	for _, s := range []*service{&b.called, &b.caller} {
		if s.client != nil {
			s.client.Close()
			s.client = nil
		}
		for _, ledger := range s.ledgers {
			ledger.close()
		}
	}
}

func (b *bank) transfer(t transfer) error {
	var tx *assent.Tx
	err := b.caller.client.Scope(context.Background(), func(ctx context.Context) error {
		tx = assent.FromContext(ctx)
		if err := b.caller.write(ctx, t); err != nil || len(b.called.ledgers) == 0 {
			return err
		}
		header, err := tx.Header()
		if err != nil {
			return err
		}
		// As over HTTP, the called service receives only the header.
		return b.called.client.Join(context.Background(), header, func(tx *assent.Tx) error {
			return b.called.write(tx.Context(), t)
		})
	})
	if err == nil && !tx.Status().Applied {
		return fmt.Errorf("the transfer was not applied: %+v", tx.Status())
	}
	return err
}
