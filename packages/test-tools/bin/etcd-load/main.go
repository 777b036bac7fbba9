// Command etcd-load measures a cluster that speaks etcd's protocol through etcd's own client for Go: so many clients, each with a
// connection of its own and one call at a time. It prints "open" when all are connected, and at the end its figures as JSON.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"sort"
	"strings"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/etcd/client/v3"
)

type report struct {
	// All since "open", also those before the measurement, and the processor time of this program since then.
	Operations    int     `json:"operations"`
	ClientSeconds float64 `json:"clientSeconds"`
	// Operations that ended with an error. They count nowhere else.
	Failed       int     `json:"failed"`
	OpsPerSecond float64 `json:"opsPerSecond"`
	P50Ms        float64 `json:"p50Ms"`
	P99Ms        float64 `json:"p99Ms"`
}

// mostFailures is how often one client may fail before the program gives up.
const mostFailures = 10

// call does one operation of a client.
type call func(ctx context.Context, client *clientv3.Client, key string) error

func main() {
	endpoints := flag.String("endpoints", "", "where the members are, separated by commas")
	keys := flag.String("keys", "", "the folder with the certificate.pem, key.pem and authority.pem of a client")
	operation := flag.String("operation", "put", "put, read, txn or watch")
	clients := flag.Int("clients", 1, "how many clients")
	seconds := flag.Float64("seconds", 3, "how long to measure")
	valueBytes := flag.Int("value", 100, "the size of each value in bytes")
	flag.Parse()

	value := strings.Repeat("x", *valueBytes)
	calls := map[string]call{
		"put": func(ctx context.Context, client *clientv3.Client, key string) error {
			_, err := client.Put(ctx, key, value)
			return err
		},
		"read": func(ctx context.Context, client *clientv3.Client, key string) error {
			_, err := client.Get(ctx, key)
			return err
		},
		"txn": func(ctx context.Context, client *clientv3.Client, key string) error {
			isThere := clientv3.Compare(clientv3.Version(key), ">", 0)
			_, err := client.Txn(ctx).If(isThere).Then(clientv3.OpPut(key, value)).Else(clientv3.OpGet(key)).Commit()
			return err
		},
	}
	do, isKnown := calls[*operation]
	if *operation == "watch" {
		do, isKnown = calls["put"], true
	}
	if !isKnown {
		log.Fatalf("operation %s: expected put, read, txn or watch", *operation)
	}

	config := clientv3.Config{Endpoints: strings.Split(*endpoints, ","), DialTimeout: time.Minute, TLS: tlsOf(*keys)}
	all := make([]*clientv3.Client, *clients)
	var opening sync.WaitGroup
	for i := range all {
		all[i] = must(clientv3.New(config))
		defer all[i].Close()
		opening.Add(1)
		go func() {
			defer opening.Done()
			putUntilReady(all[i], keyOf(i), value)
		}()
	}
	opening.Wait()
	if *operation == "watch" {
		do = watched(all, do)
	}

	fmt.Println("open")
	usedBefore := usedSeconds()
	begin := time.Now().Add(time.Duration(*seconds * float64(time.Second) / 5))
	end := begin.Add(time.Duration(*seconds * float64(time.Second)))
	times := make([][]time.Duration, *clients)
	counts := make([]int, *clients)
	failures := make([]int, *clients)
	var running sync.WaitGroup
	for i, client := range all {
		running.Add(1)
		go func() {
			defer running.Done()
			for asked := time.Now(); asked.Before(end); {
				err := do(context.Background(), client, keyOf(i))
				answered := time.Now()
				if err != nil {
					failures[i]++
					if failures[i] > mostFailures {
						log.Fatal(err)
					}
					asked = answered
					continue
				}
				counts[i]++
				if asked.After(begin) && answered.Before(end) {
					times[i] = append(times[i], answered.Sub(asked))
				}
				asked = answered
			}
		}()
	}
	running.Wait()
	figures := reportOf(times, *seconds)
	figures.Operations = sum(counts)
	figures.Failed = sum(failures)
	figures.ClientSeconds = usedSeconds() - usedBefore
	check(json.NewEncoder(os.Stdout).Encode(figures))
}

// putUntilReady repeats a put while the members start.
func putUntilReady(client *clientv3.Client, key, value string) {
	for end := time.Now().Add(4 * time.Minute); ; {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		_, err := client.Put(ctx, key, value)
		cancel()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			log.Fatal(err)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// watched makes an operation wait until the client's own watch has told of the write.
func watched(all []*clientv3.Client, put call) call {
	told := make(map[*clientv3.Client]clientv3.WatchChan)
	for i, client := range all {
		told[client] = client.Watch(context.Background(), keyOf(i), clientv3.WithCreatedNotify())
		<-told[client]
	}
	return func(ctx context.Context, client *clientv3.Client, key string) error {
		if err := put(ctx, client, key); err != nil {
			return err
		}
		response := <-told[client]
		return response.Err()
	}
}

func keyOf(client int) string {
	return fmt.Sprintf("load/%d", client)
}

func sum(counts []int) int {
	total := 0
	for _, count := range counts {
		total += count
	}
	return total
}

// usedSeconds is the processor time that this program has used.
func usedSeconds() float64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e9
}

func reportOf(times [][]time.Duration, seconds float64) report {
	var all []time.Duration
	for _, each := range times {
		all = append(all, each...)
	}
	if len(all) == 0 {
		log.Fatal("no operation was answered in time")
	}
	sort.Slice(all, func(i, j int) bool { return all[i] < all[j] })
	ms := func(part float64) float64 { return float64(all[int(part*float64(len(all)))].Microseconds()) / 1000 }
	return report{OpsPerSecond: float64(len(all)) / seconds, P50Ms: ms(0.5), P99Ms: ms(0.99)}
}

func tlsOf(folder string) *tls.Config {
	if folder == "" {
		return nil
	}
	file := func(name string) string { return filepath.Join(folder, name) }
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(must(os.ReadFile(file("authority.pem"))))
	certificate := must(tls.LoadX509KeyPair(file("certificate.pem"), file("key.pem")))
	return &tls.Config{RootCAs: authorities, Certificates: []tls.Certificate{certificate}}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
