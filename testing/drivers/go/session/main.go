// session logs in as root with the password "secret", keeps a lease alive, and starts 300 writes a second, however many are in flight.
//
//	session ENDPOINT...
//
// For each line on its input it waits until every endpoint has taken further writes and all earlier ones have returned. It then prints
// "ok", or the errors since the last line.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	patience    = 2 * time.Minute
	inFlightMax = 2000
)

var (
	mutex    sync.Mutex
	members  = map[uint64]bool{}
	failures = map[string]int{}
	// Each write holds a read lock.
	writing sync.RWMutex
)

func locked(action func()) {
	mutex.Lock()
	defer mutex.Unlock()
	action()
}

func fail(err error) { locked(func() { failures[err.Error()]++ }) }

func write(client *clientv3.Client) {
	inFlight := make(chan bool, inFlightMax)
	for range time.Tick(time.Second / 300) {
		inFlight <- true
		writing.RLock()
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), patience)
			defer cancel()
			if response, err := client.Put(ctx, "key", "value"); err != nil {
				fail(err)
			} else {
				locked(func() { members[response.Header.MemberId] = true })
			}
			writing.RUnlock()
			<-inFlight
		}()
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	endpoints := os.Args[1:]
	client := must(clientv3.New(clientv3.Config{
		Endpoints: endpoints, Username: "root", Password: "secret", DialTimeout: patience, Logger: zap.NewNop()}))
	lease := must(client.Grant(context.Background(), 30))
	renewals := must(client.KeepAlive(context.Background(), lease.ID))
	go func() {
		for range renewals {
		}
		fail(errors.New("the keep-alive channel has closed"))
	}()
	go write(client)
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		locked(func() { clear(members) })
		deadline := time.Now().Add(patience)
		for done := false; !done; time.Sleep(10 * time.Millisecond) {
			if time.Now().After(deadline) {
				fail(errors.New("an endpoint takes no writes"))
			}
			locked(func() { done = len(members) == len(endpoints) || len(failures) > 0 })
		}
		writing.Lock()
		locked(func() {
			if len(failures) == 0 {
				fmt.Println("ok")
			} else {
				fmt.Println(failures)
			}
			clear(failures)
		})
		writing.Unlock()
	}
}
