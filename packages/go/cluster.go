// Package samsa starts a Kafka-compatible cluster for tests. Its manual is docs/guide/go.md.
package samsa

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Cluster is a running cluster. Several goroutines may use it at the same time.
type Cluster struct {
	// Brokers has host:port of each broker.
	Brokers []string
	// BootstrapServers has the same addresses, separated by commas.
	BootstrapServers string
	// SchemaRegistryURL is empty without the option --schema-registry.
	SchemaRegistryURL string

	control    string
	accessFile string
	// It is nil for the cluster of `samsa run`.
	process *process
	// Tests that reset the cluster take turns. The holders are a test and its subtests, by name.
	turns     *sync.Cond
	holders   []string
	hasFaults atomic.Bool
}

const stopTimeout = time.Minute

// Testcontainers sets it to 1, and tests that count partitions rely on that.
const asContainer = "--default-config=offsets.topic.num.partitions=1"

var ofRun = clusterOfRun()

// Start starts a cluster with these options of `samsa start`, and returns when clients can use it.
// Without options, it has one broker on a free port. It runs until Close, or until this process ends.
//
// Under `samsa run --control`, a call without options returns the cluster of that command.
// It first waits until the tests of other packages have ended, because they could reset that cluster.
func Start(options ...string) (*Cluster, error) {
	if ofRun != nil && len(options) == 0 {
		return ofRun, awaitOtherProcesses()
	}
	command, err := findCommand()
	if err != nil {
		return nil, fmt.Errorf("samsa: %w", err)
	}
	command.Args = append(command.Args, argumentsFor(options)...)
	process, err := launch(command)
	if err != nil {
		return nil, fmt.Errorf("samsa: %w", err)
	}
	// Samsa limits the time of its start.
	select {
	case ready := <-process.ready:
		cluster := clusterAt(ready.Brokers, ready.Registry, ready.Control, ready.Access)
		cluster.process = process
		return cluster, nil
	case <-process.ended:
		return nil, fmt.Errorf("samsa: the cluster has not started with the options %q: %w", withoutSecrets(options), process.whyNotStarted())
	}
}

var secret = regexp.MustCompile(`(?s)^((?:--config=)?[\w.-]*(?:password|secret|jaas\.config|\.key)[\w.-]*=).*`)

func withoutSecrets(options []string) []string {
	shown := make([]string, len(options))
	for at, option := range options {
		shown[at] = secret.ReplaceAllString(option, "${1}[hidden]")
	}
	return shown
}

// Close stops the cluster, and removes its data. You may call it again, or on nil.
// It returns an error if the cluster has failed.
func (c *Cluster) Close() error {
	if c == nil || c.process == nil {
		return nil
	}
	c.process.input.Close()
	timer := time.AfterFunc(stopTimeout, func() { c.process.command.Process.Kill() })
	defer timer.Stop()
	<-c.process.ended
	if err := c.process.failure; err != nil {
		return fmt.Errorf("samsa: the cluster has failed: %w", err)
	}
	return nil
}

// Terminate is Close with the name that a container has.
func (c *Cluster) Terminate(context.Context) error {
	return c.Close()
}

// Samsa warns of an option that is given twice, so a default is left out if the user has chosen.
func argumentsFor(options []string) []string {
	arguments := []string{"start", "--control=0", "--json", "--stop-at-eof", asContainer}
	unless := func(argument string, names ...string) {
		for _, option := range options {
			for _, name := range names {
				if strings.HasPrefix(option, name) {
					return
				}
			}
		}
		arguments = append(arguments, argument)
	}
	unless("--brokers=1", "--brokers", "-b")
	unless("--port=0", "--port", "-p")
	unless("--log-format=text", "--log-format")
	unless("--ephemeral", "--data", "-d")
	unless("--no-console", "--console")
	return append(arguments, options...)
}

func clusterAt(brokers, registry, control, accessFile string) *Cluster {
	return &Cluster{
		Brokers:           strings.Split(brokers, ","),
		BootstrapServers:  brokers,
		SchemaRegistryURL: registry,
		control:           control,
		accessFile:        accessFile,
		turns:             sync.NewCond(&sync.Mutex{}),
	}
}

func clusterOfRun() *Cluster {
	control := os.Getenv("SAMSA_CONTROL")
	if control == "" {
		return nil
	}
	return clusterAt(os.Getenv("KAFKA_BROKERS"), os.Getenv("SCHEMA_REGISTRY_URL"), control, os.Getenv("SAMSA_ACCESS"))
}

// A line of `samsa start --json`.
type event struct {
	Event, Message, Control, Access string
	Brokers                         string `json:"bootstrap.servers"`
	Registry                        string `json:"schema.registry.url"`
}

// The cluster stops when its input is closed. The system does that however this process ends.
type process struct {
	command *exec.Cmd
	input   io.Closer
	ready   chan event
	ended   chan struct{}
	// Read it after ended is closed.
	failure error
}

func launch(command *exec.Cmd) (*process, error) {
	command.Stderr = os.Stderr
	input, err := command.StdinPipe()
	if err != nil {
		return nil, err
	}
	output, err := command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := command.Start(); err != nil {
		return nil, err
	}
	p := &process{command: command, input: input, ready: make(chan event, 1), ended: make(chan struct{})}
	go p.watch(output)
	return p, nil
}

func (p *process) watch(output io.Reader) {
	defer close(p.ended)
	for lines := bufio.NewScanner(output); lines.Scan(); {
		var line event
		// A version manager or a preloaded module may print other lines.
		if json.Unmarshal(lines.Bytes(), &line) != nil {
			continue
		}
		switch line.Event {
		case "ready":
			p.ready <- line
		case "error":
			p.failure = errors.New(line.Message)
		}
	}
	if err := p.command.Wait(); p.failure == nil {
		p.failure = err
	}
	// The garbage collector would close the input if the caller keeps only the addresses.
	runtime.KeepAlive(p.input)
}

func (p *process) whyNotStarted() error {
	var exit *exec.ExitError
	if p.failure != nil && !errors.As(p.failure, &exit) {
		return p.failure
	}
	if _, err := findNode(); err != nil {
		return err
	}
	return fmt.Errorf("%v; its standard error tells why", p.command.ProcessState)
}
