// Package schema is the input of ent's generator. The parent directory has its output, without the packages
// enttest, hook and runtime: run `ent generate ./ent/schema` after an update of ent.
package schema

import (
	"entgo.io/ent"
	"entgo.io/ent/schema/field"
)

// Item is a row of the table items.
type Item struct{ ent.Schema }

// Fields implements ent.Interface.
func (Item) Fields() []ent.Field { return []ent.Field{field.Int("id"), field.Int("amount")} }
