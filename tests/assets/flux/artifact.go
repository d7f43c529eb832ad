package main

// The archiver of source-controller needs the controller's storage. So this file copies the files, and Flux's library matches them.

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/fluxcd/pkg/sourceignore"
)

// pack copies the files that Git would push to top, less the links and the ignored files. ignore is the source's `spec.ignore`.
func pack(repository, top, ignore string) {
	rules := must(sourceignore.LoadIgnorePatterns(repository, nil))
	rules = append(rules, sourceignore.ReadPatterns(strings.NewReader(ignore), nil)...)
	ignored := sourceignore.NewMatcher(append(sourceignore.VCSPatterns(nil), rules...))
	// One rule of the user's turns the default rules off.
	if len(rules) == 0 {
		ignored = sourceignore.NewDefaultMatcher(nil, nil)
	}

	files := must(exec.Command("git", "-C", repository, "ls-files", "-z", "--cached", "--others", "--exclude-standard").Output())
	for file := range strings.FieldsFuncSeq(string(files), func(it rune) bool { return it == 0 }) {
		from, to, steps := filepath.Join(repository, file), filepath.Join(top, file), strings.Split(file, "/")
		// A folder stays although all its files are ignored.
		for depth := 1; depth < len(steps); depth++ {
			if !ignored.Match(steps[:depth], true) {
				check(os.MkdirAll(filepath.Join(top, filepath.Join(steps[:depth]...)), 0o700))
			}
		}
		if must(os.Lstat(from)).Mode().IsRegular() && !ignored.Match(steps, false) {
			check(os.MkdirAll(filepath.Dir(to), 0o700))
			check(os.WriteFile(to, must(os.ReadFile(from)), 0o600))
		}
	}
}
