package samsa

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
)

const nodeMin = 26

var (
	nodeVersion = regexp.MustCompile(`(?m)^v(\d+)\S*`)
	replacement = regexp.MustCompile(`(?m)^\s*(?:replace\s+)?samsa\.test/samsa(?:\s+v\S+)?\s+=>\s+("[^"]+"|\S+)`)
)

func findCommand() (*exec.Cmd, error) {
	if name := os.Getenv("SAMSA"); name != "" {
		path, err := exec.LookPath(name)
		if err != nil {
			return nil, fmt.Errorf("the variable SAMSA names %s, which is no command; correct it, or remove it", name)
		}
		return exec.Command(path), nil
	}
	if path, err := exec.LookPath("samsa"); err == nil {
		return exec.Command(path), nil
	}
	for _, module := range moduleDirs() {
		clone := filepath.Join(module, "..", "..")
		script := filepath.Join(clone, "build", "samsa.js")
		if !exists(script) {
			continue
		}
		node, err := findNode()
		if err != nil {
			return nil, err
		}
		if !exists(filepath.Join(clone, "node_modules")) {
			return nil, fmt.Errorf("the clone is not built; run `npm ci` in %s", clone)
		}
		return exec.Command(node, script), nil
	}
	return nil, errors.New("the command samsa is missing; run `npm pack ../samsa` and then `npm install --global ./samsa-*.tgz`, " +
		"where ../samsa is a clone of Samsa, or set SAMSA to the path of the command")
}

// moduleDirs returns the directories in which this module may lie. With -trimpath or in vendor/,
// the compiler's path does not lead to the clone, but the project's replace directive does.
func moduleDirs() (dirs []string) {
	if _, file, _, _ := runtime.Caller(0); filepath.IsAbs(file) {
		dirs = append(dirs, filepath.Dir(file))
	}
	dir, _ := os.Getwd()
	for below := ""; dir != below; below, dir = dir, filepath.Dir(dir) {
		text, _ := os.ReadFile(filepath.Join(dir, "go.mod"))
		found := replacement.FindSubmatch(text)
		if found == nil {
			continue
		}
		path := strings.Trim(string(found[1]), `"`)
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		dirs = append(dirs, path)
	}
	return dirs
}

func findNode() (string, error) {
	seen := "there is none on the PATH"
	if node, err := exec.LookPath("node"); err == nil {
		seen = node + " does not run"
		output, _ := exec.Command(node, "--version").Output()
		if found := nodeVersion.FindStringSubmatch(string(output)); found != nil {
			if major, _ := strconv.Atoi(found[1]); major >= nodeMin {
				return node, nil
			}
			seen = node + " is " + found[0]
		}
	}
	return "", fmt.Errorf("Samsa needs Node %d or later, but %s; install Node", nodeMin, seen)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
