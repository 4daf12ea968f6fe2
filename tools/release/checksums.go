package main

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// checksumsName is the file that lists a release. dist also has files of other targets.
const checksumsName = "SHA256SUMS"

// listed returns the files of the checksums that still exist.
func listed(dist string) (names []string, err error) {
	content, err := os.ReadFile(filepath.Join(dist, checksumsName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for line := range strings.Lines(string(content)) {
		_, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "  ")
		if info, err := os.Stat(filepath.Join(dist, name)); err == nil && info.Mode().IsRegular() {
			names = append(names, name)
		}
	}
	return names, err
}

// publish moves a finished release to dist. Its checksums replace those of the last one, except for the node images.
func publish(out, dist string) error {
	names, err := listed(dist)
	if err != nil {
		return err
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		return strings.HasPrefix(name, "pleiad") || strings.HasPrefix(name, providerName)
	})
	entries, err := os.ReadDir(out)
	if err != nil {
		return err
	}
	for _, e := range entries {
		target := filepath.Join(dist, e.Name())
		if err := os.RemoveAll(target); err != nil {
			return err
		}
		if err := os.Rename(filepath.Join(out, e.Name()), target); err != nil {
			return err
		}
		if !e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return writeChecksums(dist, names)
}

// addImages adds node images in dist to the checksums.
func addImages(dist string, images []string) error {
	names, err := listed(dist)
	if err != nil {
		return err
	}
	for _, image := range images {
		if filepath.Dir(image) != filepath.Clean(dist) {
			return fmt.Errorf("%s is not in %s; build it there", image, dist)
		}
		names = append(names, filepath.Base(image))
	}
	return writeChecksums(dist, names)
}

// writeChecksums writes the format of sha256sum.
func writeChecksums(dist string, names []string) error {
	slices.Sort(names)
	var text strings.Builder
	for _, name := range slices.Compact(names) {
		f, err := os.Open(filepath.Join(dist, name))
		if err != nil {
			return err
		}
		sum := sha256.New()
		size, err := io.Copy(sum, f)
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
		fmt.Fprintf(&text, "%x  %s\n", sum.Sum(nil), name)
		fmt.Printf("%7.1f MB  %s\n", float64(size)/1e6, f.Name())
	}
	return write(filepath.Join(dist, checksumsName), []byte(text.String()))
}
