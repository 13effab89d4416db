// A small web service that counts its requests as the OpenTelemetry conventions say. Variables set its behavior.
package main

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const metric = "http_server_request_duration_seconds"

var (
	routes = []string{"/products", "/cart", "/checkout"}
	bounds = []float64{0.05, 0.25, 1, 2.5, 5}

	// The counts of each bound, and then of all requests, by labels.
	counts = map[string][]int{}
	lock   sync.Mutex
	// Set by /break, as a fault that no release has caused.
	isBroken atomic.Bool
)

func number(name string) float64 {
	value, _ := strconv.ParseFloat(os.Getenv(name), 64)
	return value
}

func seconds(value float64) time.Duration {
	return time.Duration(value * float64(time.Second))
}

func count(route string, status int, duration time.Duration) {
	labels := fmt.Sprintf(`http_route=%q,http_response_status_code="%d"`, route, status)
	lock.Lock()
	defer lock.Unlock()
	if counts[labels] == nil {
		counts[labels] = make([]int, len(bounds)+1)
	}
	first, _ := slices.BinarySearch(bounds, duration.Seconds())
	for index := first; index <= len(bounds); index++ {
		counts[labels][index]++
	}
}

func serveMetrics(response http.ResponseWriter, _ *http.Request) {
	lock.Lock()
	defer lock.Unlock()
	for labels, buckets := range counts {
		for index, bound := range bounds {
			fmt.Fprintf(response, "%s_bucket{%s,le=\"%g\"} %d\n", metric, labels, bound, buckets[index])
		}
		fmt.Fprintf(response, "%s_bucket{%s,le=\"+Inf\"} %d\n", metric, labels, buckets[len(bounds)])
		fmt.Fprintf(response, "%s_count{%s} %d\n", metric, labels, buckets[len(bounds)])
	}
}

func serve(response http.ResponseWriter, request *http.Request) {
	start, route, status := time.Now(), request.URL.Path, http.StatusOK
	time.Sleep(seconds(number("DELAY_SECONDS") * (0.5 + rand.Float64())))
	switch {
	case !slices.Contains(routes, route):
		route, status = "", http.StatusNotFound
	case isBroken.Load() || route == os.Getenv("FAILING_ROUTE") || rand.Float64() < number("ERROR_SHARE"):
		status = http.StatusInternalServerError
		slog.Error("request failed", "route", route)
	}
	response.WriteHeader(status)
	count(route, status, time.Since(start))
}

func main() {
	if os.Getenv("CRASH_SECONDS") != "" {
		time.AfterFunc(seconds(number("CRASH_SECONDS")), func() { panic("the cache is not initialized") })
	}
	time.Sleep(seconds(0.2 + number("START_SECONDS")))
	http.HandleFunc("/", serve)
	http.HandleFunc("/metrics", serveMetrics)
	http.HandleFunc("/ready", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("/break", func(http.ResponseWriter, *http.Request) { isBroken.Store(true) })
	go func() { panic(http.ListenAndServe(":8080", nil)) }()

	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	<-stop
	// The Service sends requests for a moment after the signal.
	time.Sleep(3 * time.Second)
}
