package assent

import (
	"sync"

	"assent.example/assent.git/clients/go/internal/branch/own"
)

// PublishedMessage is a Message as the outbox would store it.
type PublishedMessage struct {
	ID          string
	Resource    string
	Destination string
	Payload     []byte // Nil in a tombstone.
	Key         string
	ContentType string
	Headers     map[string]string // Without content-type.
	Route       string
	Tombstone   bool
}

// testOutbox holds the committed messages of the test mode.
type testOutbox struct {
	mu       sync.Mutex
	messages []PublishedMessage
}

// Published returns the messages that the client's transactions and joins have committed, oldest first. It panics
// without Config.TestMode, where an empty result could be mistaken for "nothing was published".
func (c *Client) Published() []PublishedMessage {
	if !c.config.TestMode {
		panic("assent: Published needs Config.TestMode")
	}
	c.testOutbox.mu.Lock()
	defer c.testOutbox.mu.Unlock()
	return append([]PublishedMessage(nil), c.testOutbox.messages...)
}

// ClearPublished empties the result of Published.
func (c *Client) ClearPublished() {
	c.testOutbox.mu.Lock()
	defer c.testOutbox.mu.Unlock()
	c.testOutbox.messages = nil
}

// commit takes the messages of one transaction.
func (o *testOutbox) commit(noted []*own.NotedMessage) {
	if len(noted) == 0 {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, note := range noted {
		if !note.Undone {
			o.messages = append(o.messages, PublishedMessage(note.Message))
		}
	}
}

func (h host) Note(note *own.NotedMessage) {
	h.tx.mu.Lock()
	defer h.tx.mu.Unlock()
	h.tx.noted = append(h.tx.noted, note)
}
