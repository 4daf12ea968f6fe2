package main

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"
)

// download is an entry of the index that the server reads; see internal/server/downloads.go.
type download struct {
	OS     string `json:"os"`
	Arch   string `json:"arch"`
	Name   string `json:"name"`
	Size   int    `json:"size"`
	SHA256 string `json:"sha256"`
}

func (r *release) indexFile() string { return filepath.Join(r.work, "index.json") }

func (r *release) clientArchive(platform string) string {
	extension := ".tar.gz"
	if strings.HasPrefix(platform, "windows/") {
		extension = ".zip"
	}
	return "pleiad-cli_" + r.version + "_" + strings.ReplaceAll(platform, "/", "_") + extension
}

// packClients writes an archive with the command line for each platform, and their index.
func (r *release) packClients(context.Context) error {
	var index []download
	for _, platform := range r.platforms {
		system, arch, _ := strings.Cut(platform, "/")
		program, pack := "pleiad", r.tarOf
		if system == "windows" {
			program, pack = "pleiad.exe", r.zipOf
		}
		files := []file{{r.programs[platform], program, true}, {source: "LICENSE", name: "LICENSE"}, {source: r.licensesFile(), name: licensesName}}
		for _, shell := range slices.Sorted(maps.Keys(completions)) {
			files = append(files, file{source: r.completion(shell), name: "completions/" + completions[shell]})
		}
		content, err := pack("", files)
		if err != nil {
			return err
		}
		name := r.clientArchive(platform)
		if err := write(filepath.Join(r.out, name), content); err != nil {
			return err
		}
		index = append(index, download{system, arch, name, len(content), fmt.Sprintf("%x", sha256.Sum256(content))})
	}
	content, err := json.MarshalIndent(map[string]any{"version": "v" + r.version, "files": index, "machines": r.machinePackages}, "", "  ")
	if err != nil {
		return err
	}
	return write(r.indexFile(), content)
}

// tarOf returns a compressed archive. It has no entries for directories, so unpacking it into
// /usr/local does not change their modes.
func (r *release) tarOf(top string, files []file) ([]byte, error) {
	var out bytes.Buffer
	compressor := gzip.NewWriter(&out)
	archive := tar.NewWriter(compressor)
	err := copyFiles(files, func(f file, size int) (io.Writer, error) {
		return archive, archive.WriteHeader(&tar.Header{
			Name: path.Join(top, f.name), Size: int64(size), Mode: int64(f.mode()), ModTime: r.date, Uname: "root", Gname: "root",
		})
	})
	err = errors.Join(err, archive.Close(), compressor.Close())
	return out.Bytes(), err
}

func (r *release) zipOf(top string, files []file) ([]byte, error) {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	err := copyFiles(files, func(f file, _ int) (io.Writer, error) {
		header := &zip.FileHeader{Name: path.Join(top, f.name), Method: zip.Deflate, Modified: r.date}
		header.SetMode(f.mode())
		return archive.CreateHeader(header)
	})
	err = errors.Join(err, archive.Close())
	return out.Bytes(), err
}

// copyFiles writes each file to the entry that begin starts for it.
func copyFiles(files []file, begin func(f file, size int) (io.Writer, error)) error {
	for _, f := range files {
		content, err := os.ReadFile(f.source)
		if err != nil {
			return err
		}
		w, err := begin(f, len(content))
		if err != nil {
			return err
		}
		if _, err := w.Write(content); err != nil {
			return err
		}
	}
	return nil
}

func gzipFile(source, target string) error {
	content, err := os.ReadFile(source)
	if err != nil {
		return err
	}
	var out bytes.Buffer
	compressor, _ := gzip.NewWriterLevel(&out, gzip.BestCompression) // the level is valid
	compressor.ModTime = time.Unix(0, 0)                             // "no date"; the library writes the zero time as one in 2042
	_, err = compressor.Write(content)
	if err := errors.Join(err, compressor.Close()); err != nil {
		return err
	}
	return write(target, out.Bytes())
}
