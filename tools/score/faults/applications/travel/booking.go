// Quotes a trip. The fare comes from a ConfigMap, which is read through the Kubernetes API.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"time"
)

const account = "/var/run/secrets/kubernetes.io/serviceaccount/"

var (
	listen  = flag.String("listen", ":80", "address to listen on")
	rates   = flag.String("rates", "http://rates", "URL of the rates service")
	fares   = flag.String("fares", "default-fares", "ConfigMap with the fares")
	timeout = flag.Duration("timeout", time.Second, "timeout of outgoing requests")
	client  http.Client
)

func mustRead(path string) string {
	data, err := os.ReadFile(path)
	if err != nil {
		panic(err)
	}
	return string(data)
}

func get(url, token string) ([]byte, error) {
	request, err := http.NewRequest("GET", url, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != 200 {
		err = fmt.Errorf("GET %s: %s: %.300s", url, response.Status, body)
	}
	return body, err
}

func readFare(city string) ([]byte, error) {
	namespace := mustRead(account + "namespace")
	url := "https://kubernetes.default.svc.cluster.local/api/v1/namespaces/" + namespace + "/configmaps/" + *fares
	body, err := get(url, mustRead(account+"token"))
	if err != nil {
		return nil, err
	}
	var configMap struct{ Data map[string]string }
	if err := json.Unmarshal(body, &configMap); err != nil {
		return nil, err
	}
	if fare, ok := configMap.Data[city]; ok {
		return []byte(fare), nil
	}
	return nil, fmt.Errorf("no fare for %q", city)
}

func handle(path string, compute func(*http.Request) ([]byte, error)) {
	http.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
		body, err := compute(r)
		if err != nil {
			slog.Error("request failed", "path", path, "err", err)
			http.Error(w, err.Error(), 502)
			return
		}
		slog.Info("request served", "path", path)
		w.Write(body)
	})
}

func main() {
	flag.Parse()
	token := mustRead("/etc/rates/token")
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(mustRead(account + "ca.crt")))
	client = http.Client{Timeout: *timeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}

	http.HandleFunc("/healthz", func(http.ResponseWriter, *http.Request) {})
	handle("/fare", func(r *http.Request) ([]byte, error) { return readFare(r.FormValue("city")) })
	handle("/convert", func(r *http.Request) ([]byte, error) { return get(*rates+"/convert?"+r.URL.RawQuery, token) })
	slog.Info("listening", "address", *listen)
	panic(http.ListenAndServe(*listen, nil))
}
