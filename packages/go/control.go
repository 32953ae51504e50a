package samsa

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
)

// Tests may replace Go's default client with a mock, or look for goroutines that idle connections leave.
var client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// Request sends a request of the control API, with JSON or nothing as its body.
func (c *Cluster) Request(method, path, body string) (result map[string]any, err error) {
	err = c.requestInto(&result, method, path, body)
	if err == nil && method == "POST" && path == "/faults" {
		c.hasFaults.Store(true)
	}
	return result, err
}

// Get fails the test if the control API rejects the request.
func (c *Cluster) Get(t T, path string) map[string]any {
	t.Helper()
	return c.mustRequest(t, "GET", path, "")
}

// Post fails the test if the control API rejects the request.
func (c *Cluster) Post(t T, path, body string) map[string]any {
	t.Helper()
	return c.mustRequest(t, "POST", path, body)
}

// Delete fails the test if the control API rejects the request.
func (c *Cluster) Delete(t T, path string) map[string]any {
	t.Helper()
	return c.mustRequest(t, "DELETE", path, "")
}

func (c *Cluster) mustRequest(t T, method, path, body string) map[string]any {
	t.Helper()
	result, err := c.Request(method, path, body)
	check(t, err)
	if warnings := result["warnings"]; warnings != nil {
		t.Log(warnings)
	}
	return result
}

func (c *Cluster) newRequest(method, path, body string) (*http.Request, error) {
	request, err := http.NewRequest(method, c.control+path, strings.NewReader(body))
	if token := os.Getenv("SAMSA_CONTROL_TOKEN"); err == nil && token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	return request, err
}

// The turn of this process lasts as long as this connection, which the garbage collector must not close.
var turn net.Conn

var awaitOtherProcesses = sync.OnceValue(func() error {
	// A process that a test has started shares the turn of that test.
	if os.Getenv("SAMSA_TURN") == ofRun.control {
		return nil
	}
	request, err := ofRun.newRequest("POST", "/turn", "")
	if err != nil {
		return err
	}
	if turn, err = net.Dial("tcp", request.URL.Host); err != nil {
		return err
	}
	if err := request.Write(turn); err != nil {
		return err
	}
	response, err := http.ReadResponse(bufio.NewReader(turn), request)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("samsa: POST /turn: %s", response.Status)
	}
	return os.Setenv("SAMSA_TURN", ofRun.control)
})

func (c *Cluster) requestInto(result any, method, path, body string) error {
	request, err := c.newRequest(method, path, body)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK || json.Unmarshal(text, result) != nil {
		return fmt.Errorf("samsa: %s %s: %s", method, path, text)
	}
	return nil
}
