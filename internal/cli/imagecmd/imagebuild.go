//go:build linux

package imagecmd

import (
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
	"github.com/pleiad/pleiad/nodeimage"
)

// imageBuild returns the command that builds a node image on this machine. It needs no server.
func imageBuild(s *kit.Session) *cobra.Command {
	var options nodeimage.Options
	c := &cobra.Command{
		Example: "  pleiad image build kubernetes --format lxd,qcow2,ova --file kubernetes.tar\n  pleiad image build kubernetes --add-on ./cert-manager\n" +
			"  pleiad image build kubernetes --version v1.37.3 --from upstream --recipe ./company\n" +
			"  pleiad image build ./my-kind\n  pleiad image build nomad --source nomad=nomad_1.11.3_linux_amd64.zip --version v1.11.3",
		Use: "build [KIND | FOLDER]", Short: "Build a node image on this machine", Args: kit.Args(0, 1),
		Long: `Build a node image on this machine. A node image is the root file system from which
the nodes of a cluster start, with all programs and container images included.
Name a kind that ships with Pleiad, or the folder of your own. The image carries the kind.

One file can hold the formats lxd (system containers), qcow2 (KVM) and ova (vSphere).
The format deb is a Debian package that turns your own template into a node image.

The command must run as root, and uses the machine's apt sources. A first build takes a few
minutes, and later ones reuse its results.

Kubernetes can have any version from v1.35.0 on. By default it is compiled, which needs Go,
a C compiler and half an hour on two cores. With --from upstream, the builder downloads the
programs and container images that their projects have released.`,
		ValidArgsFunction: completeKindOrFolder,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				options.Kind = args[0]
			}
			result, err := BuildImage(s, cmd, options)
			if err != nil {
				return err
			}
			return kit.PrintObject(s.Out, []kit.Column[builtImage]{
				{"File", func(b builtImage) string { return b.Path }},
				{"Size", func(b builtImage) string { return kit.BytesText(b.Size) }},
				{"Time", func(b builtImage) string { return b.timeText() }},
			}, builtImage{result.Path, result.Size, result.Elapsed.Seconds(), result.Unchanged})
		},
	}
	f := c.Flags()
	f.StringVar(&options.Version, "version", "", "`VERSION` to build (default: the newest that the recipe pins)")
	f.StringVar(&options.Suite, "suite", "", "`RELEASE` of Debian in the nodes: trixie (13) or bookworm (12) (default: the recipe's)")
	flagvalue.Define(f, "suite", "keyword bookworm|trixie")
	kit.Must(c.RegisterFlagCompletionFunc("suite", cobra.FixedCompletions([]string{"bookworm", "trixie"}, cobra.ShellCompDirectiveNoFileComp)))
	f.StringVar(&options.From, "from", "", "`ORIGIN` of the programs of Kubernetes: source or upstream (default source)")
	flagvalue.Define(f, "from", "keyword source|upstream")
	kit.Must(c.RegisterFlagCompletionFunc(
		"from", cobra.FixedCompletions([]string{nodeimage.FromSource, nodeimage.FromUpstream}, cobra.ShellCompDirectiveNoFileComp),
	))
	f.StringArrayVar(&options.UpstreamMirrors, "upstream-mirror", nil, "`MIRROR` of upstream's hosts, Maven or conda: URL or FOLDER for all, HOST=URL or HOST=FOLDER for one (repeatable)")
	f.StringVar(&options.Recipe, "recipe", "", "`FILE` or folder of a recipe.yaml that overrides versions, and adds packages and files to Kubernetes")
	f.StringArrayVar(&options.Sources, "source", nil, "replace or supply a `SOURCE` of the recipe: NAME=FILE, NAME=URL#sha256=HEX or NAME=apt:PACKAGE (repeatable)")
	f.StringArrayVar(&options.Repositories, "repository", nil, "add a signed apt `REPOSITORY`: 'URL SUITE [COMPONENT...] key=FILE' (repeatable)")
	f.StringArrayVar(&options.Packages, "package", nil, "add a Debian `PACKAGE`: NAME or NAME=VERSION (repeatable)")
	f.StringSliceVar(&options.Formats, "format", nil, "`FORMATS` to build: any of lxd, qcow2 and ova, or deb (default lxd)")
	kit.Must(c.RegisterFlagCompletionFunc("format", cobra.FixedCompletions(nodeimage.Formats, cobra.ShellCompDirectiveNoFileComp)))
	f.BoolVar(&options.Hardware, "hardware", false, "make the disk boot on physical machines, also with Secure Boot or RAID")
	f.StringVarP(&options.Output, "file", "f", "", "`FILE` to write (default: named after kind and version)")
	f.StringVar(&options.Mirror, "mirror", "", "`URL` of a Debian mirror (default: the apt sources of this machine)")
	f.StringVar(&options.CacheDir, "cache-dir", "", "`DIRECTORY` for intermediate results")
	f.StringArrayVar(&options.AddOns, "add-on", nil, "`DIRECTORY` of an add-on to include with the built-in ones, or none to leave those out (repeatable)")
	kit.Must(c.MarkFlagDirname("add-on"))
	f.StringVar(&options.AgentPath, "agent", "", "pleiad `BINARY` of this release to run in nodes (default: the smaller pleiad-agent)")
	f.BoolVar(&options.Refresh, "refresh", false, "rebuild the Debian system with the current packages, and ask upstream again")
	return c
}

// BuildImage shows the progress and the warnings of a build. An interrupt lets the builder clean up.
func BuildImage(s *kit.Session, cmd *cobra.Command, options nodeimage.Options) (nodeimage.Result, error) {
	ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	show, stopDisplay := showBuild(s.Progress)
	options.Progress, options.AgentVersion = show, releaseOf(cmd.Root().Version)
	result, err := nodeimage.Build(ctx, options)
	stopDisplay()
	for _, warning := range result.Warnings {
		fmt.Fprintln(s.Env.Stderr, "Warning:", kit.OneLine(warning))
	}
	return result, err
}

// releaseOf returns a version without its commit. With the commit in the agent, every commit would
// pack all images again.
func releaseOf(version string) string {
	release, _, _ := strings.Cut(version, "+")
	return release
}

// completeKindOrFolder offers the kinds that ship with Pleiad, and directories once the argument
// looks like a path.
func completeKindOrFolder(_ *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	switch {
	case len(args) > 0:
		return nil, cobra.ShellCompDirectiveNoFileComp
	case strings.ContainsAny(typed, "./"):
		return nil, cobra.ShellCompDirectiveFilterDirs
	}
	var names []string
	for _, kind := range nodeimage.Kinds {
		if typed == strings.ToLower(typed) {
			kind = strings.ToLower(kind)
		}
		if strings.HasPrefix(kind, typed) {
			names = append(names, kind)
		}
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

// nodeManifest describes a system that has the Debian package of a cluster type and version.
var nodeManifest = nodeimage.Manifest

// builtImage is the output of "image build".
type builtImage struct {
	Path      string  `json:"path"`
	Size      int64   `json:"size"` // bytes
	Seconds   float64 `json:"seconds"`
	Unchanged bool    `json:"unchanged"`
}

func (b builtImage) timeText() string {
	text := kit.DurationText(time.Duration(b.Seconds * float64(time.Second)))
	if b.Unchanged {
		text += " (already up to date)"
	}
	return text
}

// showBuild returns a function that shows the events of a build, and one that
// ends the display.
func showBuild(d *kit.ProgressDisplay) (show func(nodeimage.Event), stop func()) {
	if d.Quiet {
		return nil, func() {}
	}
	size, ok := kit.Terminal(d.W)
	if !ok {
		l := newBuildLog(d.W)
		return l.show, l.stop
	}
	v := &buildView{started: map[string]time.Time{}}
	p := kit.NewPainter(d.W, size, v.render)
	return v.show, p.Close
}

// buildLogInterval is the longest time without a line in a build's log.
const buildLogInterval = 30 * time.Second

// buildLog writes the progress of a build as a log: a line when a step starts or
// ends, and one line about all running steps if nothing else was written for
// buildLogInterval.
type buildLog struct {
	mu      sync.Mutex
	out     io.Writer
	view    buildView // the running steps
	quiet   *time.Timer
	stopped bool
}

func newBuildLog(out io.Writer) *buildLog {
	l := &buildLog{out: out, view: buildView{started: map[string]time.Time{}}}
	l.mu.Lock() // writeProgress must not run before quiet is set
	defer l.mu.Unlock()
	l.quiet = time.AfterFunc(buildLogInterval, l.writeProgress)
	return l
}

func (l *buildLog) show(e nodeimage.Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.view.show(e)
	if e.State == nodeimage.Progress {
		return
	}
	l.write(e.Step + " " + strings.ToLower(string(e.State)) + buildText(e))
}

func (l *buildLog) write(line string) {
	fmt.Fprintln(l.out, "  "+line)
	l.quiet.Reset(buildLogInterval)
}

func (l *buildLog) writeProgress() {
	l.mu.Lock()
	defer l.mu.Unlock()
	var steps []string
	for _, e := range l.view.last {
		if e.State == nodeimage.Started || e.State == nodeimage.Progress {
			steps = append(steps, fmt.Sprintf("%s: %s (%s)", e.Step, kit.OneLine(e.Detail), kit.DurationText(time.Since(l.view.started[e.Step]))))
		}
	}
	if len(steps) > 0 && !l.stopped {
		l.write(strings.Join(steps, "; "))
	}
}

func (l *buildLog) stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stopped = true
	l.quiet.Stop()
}

// buildText returns the result of an event's step, for a log.
func buildText(e nodeimage.Event) string {
	var text string
	switch e.State {
	case nodeimage.Done:
		text = " in " + kit.DurationText(e.Elapsed)
	case nodeimage.Cached:
		text = " (built in " + kit.DurationText(e.Elapsed) + ")"
	case nodeimage.Failed:
		text = " after " + kit.DurationText(e.Elapsed)
	}
	if e.Size > 0 {
		text += ", " + kit.BytesText(e.Size)
	}
	if e.Detail != "" {
		text += ": " + kit.OneLine(e.Detail)
	}
	return text
}

// buildView draws the steps of a build on a terminal.
type buildView struct {
	mu      sync.Mutex
	last    []nodeimage.Event // the last event of each step, in order of their starts
	started map[string]time.Time
}

func (v *buildView) show(e nodeimage.Event) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for i := range v.last {
		if v.last[i].Step == e.Step {
			v.last[i] = e
			return
		}
	}
	v.last = append(v.last, e)
	v.started[e.Step] = time.Now().Add(-e.Elapsed)
}

func (v *buildView) render(now time.Time, frame int) []string {
	v.mu.Lock()
	defer v.mu.Unlock()
	width := 0
	for _, e := range v.last {
		width = max(width, len(e.Step))
	}
	lines := make([]string, 0, len(v.last))
	for _, e := range v.last {
		mark, elapsed, detail := "✔", kit.DurationText(e.Elapsed), ""
		switch e.State {
		case nodeimage.Started, nodeimage.Progress:
			mark, elapsed = string(kit.Spinner[frame%len(kit.Spinner)]), kit.DurationText(now.Sub(v.started[e.Step]))
			detail = kit.OneLine(e.Detail)
		case nodeimage.Cached:
			elapsed, detail = "cached", kit.BytesText(e.Size)
		case nodeimage.Done:
			if e.Size > 0 {
				detail = kit.BytesText(e.Size)
			}
		case nodeimage.Failed:
			mark = "✘"
		}
		lines = append(lines, strings.TrimRight(fmt.Sprintf(" %s %-*s  %6s  %s", mark, width, e.Step, elapsed, detail), " "))
	}
	return lines
}
