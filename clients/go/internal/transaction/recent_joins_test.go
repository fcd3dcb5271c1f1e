package transaction

import (
	"fmt"
	"testing"
)

func TestRecentJoinsAreBounded(t *testing.T) {
	var recent RecentJoins
	for i := range 3 * recentJoinsMin {
		if recent.Note(fmt.Sprint(i), "a") {
			t.Fatalf("transaction %d counts as repeated", i)
		}
	}
	if last := fmt.Sprint(2 * recentJoinsMin); !recent.Note(last, "a") || recent.Note(last, "b") || recent.Note("0", "a") {
		t.Error("it must remember only the recent pairs of a transaction and a resource")
	}
}
