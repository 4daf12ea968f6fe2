// Command release builds the files of a release. hack/release runs it, and documents its use. It is
// a module of its own, so that the packaging libraries are no dependencies of the product.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
)

var (
	allPlatforms = []string{"linux/amd64", "linux/arm64", "darwin/amd64", "darwin/arm64", "windows/amd64"}
	allFormats   = []string{"tar", "deb", "rpm"}
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	root := flag.String("root", ".", "the repository")
	flag.Parse()
	if err := os.Chdir(*root); err != nil {
		return err
	}
	dist := os.Getenv("DIST")
	if dist == "" {
		dist = "dist"
	}

	key, err := newSigner(ctx)
	if err != nil {
		return err
	}

	switch {
	case flag.NArg() == 0:
		err = buildRelease(ctx, dist)
	case flag.Arg(0) == "images" && flag.NArg() > 1:
		err = addImages(dist, flag.Args()[1:])
	case flag.Arg(0) != "sign" || flag.NArg() > 1:
		err = errors.New("usage: hack/release [images FILE ... | sign]")
	case key == "":
		err = errors.New("set SIGNING_KEY to the file of an SSH key")
	}
	if err != nil {
		return err
	}

	return key.signChecksums(ctx, dist)
}

func buildRelease(ctx context.Context, dist string) error {
	platforms, platformsErr := choose("PLATFORMS", allPlatforms)
	formats, formatsErr := choose("FORMATS", allFormats)
	if err := errors.Join(platformsErr, formatsErr); err != nil {
		return err
	}
	if _, err := os.Stat("web/dist/index.html"); err != nil {
		return errors.New(`the web page is not built; run "make web"`)
	}
	if err := os.MkdirAll(dist, 0o755); err != nil {
		return err
	}
	// Files reach dist only when all of them are complete.
	work, err := os.MkdirTemp(dist, ".release-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }()
	r := &release{work: work, out: filepath.Join(work, "out"), platforms: platforms, formats: formats}
	if err := r.build(ctx); err != nil {
		return err
	}
	return publish(r.out, dist)
}

// choose returns the words of a variable, or all possible ones if it is empty.
func choose(variable string, all []string) (chosen []string, err error) {
	for _, word := range strings.Fields(strings.ReplaceAll(os.Getenv(variable), ",", " ")) {
		if !slices.Contains(all, word) {
			return nil, fmt.Errorf("%s has %q; choose from %s", variable, word, strings.Join(all, ", "))
		}
		if !slices.Contains(chosen, word) {
			chosen = append(chosen, word)
		}
	}
	if len(chosen) == 0 {
		return all, nil
	}
	return chosen, nil
}
