package main

import (
	"log"
	"sync"
	"sync/atomic"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

var wrong atomic.Int64

func report(format string, values ...any) {
	if wrong.Add(1) <= 10 {
		log.Printf(format, values...)
	}
}

// ledger checks one resource's events and final state against its acknowledged writes.
type ledger struct {
	sync.Mutex
	newest   map[string]int64 // by key, the last acknowledged revision
	versions map[string]int64 // by key, the version in its last event
	// By revision, the key of a write that has only its response, or only its event. Either may come first.
	responses, events map[int64]string
	lastPut           int64
}

// expectEvents is called once the watch covers all later writes.
func (l *ledger) expectEvents() {
	l.Lock()
	defer l.Unlock()
	l.versions, l.responses, l.events = map[string]int64{}, map[int64]string{}, map[int64]string{}
}

func match(key string, revision int64, own, other map[int64]string) {
	if known, twice := own[revision]; twice {
		report("revision %d is of both %s and %s", revision, known, key)
	} else if known, found := other[revision]; !found {
		own[revision] = key
	} else if delete(other, revision); known != key {
		report("revision %d is of both %s and %s", revision, known, key)
	}
}

func (l *ledger) acknowledged(key string, revision int64) {
	l.Lock()
	defer l.Unlock()
	if l.newest == nil {
		l.newest = map[string]int64{}
	}
	l.newest[key] = max(l.newest[key], revision)
	if l.responses != nil {
		match(key, revision, l.responses, l.events)
	}
}

func (l *ledger) watched(event *clientv3.Event) {
	l.Lock()
	defer l.Unlock()
	key, revision := string(event.Kv.Key), event.Kv.ModRevision
	if event.Type != clientv3.EventTypePut {
		delete(l.versions, key)
		return
	}
	// Versions also show the loss of an event whose write was not acknowledged.
	if before, known := l.versions[key]; revision <= l.lastPut || (known && event.Kv.Version != before+1) {
		report("%s has version %d at revision %d, after version %d and revision %d", key, event.Kv.Version, revision, before, l.lastPut)
	}
	l.lastPut, l.versions[key] = revision, event.Kv.Version
	match(key, revision, l.events, l.responses)
}

// missed counts the acknowledged writes that have no event.
func (l *ledger) missed() int {
	l.Lock()
	defer l.Unlock()
	return len(l.responses)
}

func (l *ledger) stored(rows []*mvccpb.KeyValue) {
	l.Lock()
	defer l.Unlock()
	revisions := map[string]int64{}
	for _, row := range rows {
		revisions[string(row.Key)] = row.ModRevision
	}
	for key, revision := range l.newest {
		if revisions[key] < revision {
			report("%s was written at revision %d, and is stored with %d", key, revision, revisions[key])
		}
	}
}
