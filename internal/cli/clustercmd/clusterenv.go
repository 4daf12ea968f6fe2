package clustercmd

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/cli/privatefile"
	"github.com/pleiad/pleiad/internal/cli/workstation"
)

// envFlags are the flags of the commands that set up a cluster's own client.
type envFlags struct {
	dir, shell string
	emergency  BreakGlass
}

func (f *envFlags) add(c *cobra.Command) {
	f.addOutput(c)
	f.emergency.addFlags(c)
}

func (f *envFlags) addOutput(c *cobra.Command) {
	c.Flags().StringVar(&f.dir, "dir", "", "`DIRECTORY` for the files (default: with your other cached credentials)")
	c.Flags().StringVar(&f.shell, "shell", "", "`SHELL` to print commands for: sh, fish, powershell or cmd (default: the one in use)")
	kit.Must(c.RegisterFlagCompletionFunc("shell", cobra.FixedCompletions(workstation.Shells, cobra.ShellCompDirectiveNoFileComp)))
}

// directory returns the absolute path of --dir, or else of an object's directory under parent.
func (f *envFlags) directory(parent, id string) (string, error) {
	return filepath.Abs(cmp.Or(f.dir, filepath.Join(parent, url.PathEscape(id))))
}

// ShownEnv is the output of "cluster env" and "project docker-env" for programs.
type ShownEnv struct {
	Variables map[string]string `json:"variables"`
	Directory string            `json:"directory"`
	Files     []string          `json:"files"`
	// ExpiresTime is 0 if the credential renews itself.
	ExpiresTime int64 `json:"expiresTime,omitempty"`
}

func clusterEnv(s *kit.Session) *cobra.Command {
	var flags envFlags
	c := nouns.Clusters.ObjectCommand(s, "env", "Set up the client of a cluster in your shell", nil)
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		shell, err := shellNamed(s, flags.shell)
		if err != nil {
			return err
		}
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		k, err := KindOf(ctx, api, found)
		if err != nil {
			return err
		}
		installed, err := installClient(ctx, s, api, found, k, flags)
		if err != nil {
			return err
		}

		hint := envHint(shell.Evaluate(envCommand(c, args[0])), k.Example, installed.shown.ExpiresTime)
		return printEnvironment(s, shell, installed.variables, installed.shown, hint)
	})
	c.Long = `Get a credential for a cluster of any type, write it to files that only you can read, and
print the environment variables that make the cluster's own client use it.

The credential expires, usually after one hour. Run this command again to renew it.
A kubeconfig renews itself as long as you are logged in.

The output can contain secrets. It is for the shell that runs the command. To apply it:

  sh, bash, zsh  eval "$(pleiad cluster env demo)"
  fish           pleiad cluster env demo | source
  PowerShell     pleiad cluster env demo | Invoke-Expression
  cmd            for /f "delims=" %i in ('pleiad cluster env demo') do @%i

In cmd, run "chcp 65001" first if the directory's path has letters outside ASCII.`
	c.Example = `  eval "$(pleiad cluster env demo)"`
	flags.add(c)
	return c
}

// installedClient is what the client of a cluster needs to connect.
type installedClient struct {
	variables []types.ClientVariable
	shown     ShownEnv
}

// installClient gets a credential for a cluster, and writes its files.
func installClient(
	ctx context.Context, s *kit.Session, api *client.Client, c *types.Cluster, k *types.ClusterKind, flags envFlags,
) (installed installedClient, _ error) {
	dir, err := flags.directory(s.Config.CredentialDir(), c.ID)
	if err != nil {
		return installed, err
	}
	credential, err := flags.emergency.credential(ctx, api, c.ID)
	if err != nil {
		return installed, err
	}
	env, err := clientEnvironment(s, c, k, credential, flags.emergency)
	if err != nil {
		return installed, err
	}

	installed.shown = ShownEnv{Directory: dir, Files: fileNames(env)}
	if renews := k.Has(types.FeatureKubeconfig) && flags.emergency.reason == ""; !renews {
		installed.shown.ExpiresTime = credential.ExpiresTime
	}
	installed.variables, err = installEnvironment(ctx, env, credential, dir)
	return installed, err
}

// printEnvironment prints the variables for a program or a shell. A person also gets a hint.
func printEnvironment(s *kit.Session, shell workstation.Shell, variables []types.ClientVariable, shown ShownEnv, hint string) error {
	if s.Out.Format.Structured() {
		shown.Variables = map[string]string{}
		for _, v := range variables {
			shown.Variables[v.Name] = v.Value
		}
		return s.Out.PrintDocument(shown)
	}
	if _, forPeople := kit.Terminal(s.Out.W); forPeople {
		defer fmt.Fprint(s.Env.Stderr, hint)
	}
	return export(s.Out.W, shell, variables)
}

// envCommand returns the command line that finds a cluster in the same way as c did.
func envCommand(c *cobra.Command, cluster string) string {
	return withScope(c, "pleiad cluster env "+cluster)
}

// withScope adds the tenant and the project that c was given to a command line.
func withScope(c *cobra.Command, line string) string {
	for _, name := range []string{"tenant", "project"} {
		if f := c.Flag(name); f != nil && f.Changed {
			line += " --" + name + " " + f.Value.String()
		}
	}
	return line
}

func envHint(evaluate, example string, expires int64) string {
	hint := "\nTo use these settings, run:\n  " + evaluate + "\n"
	if example != "" {
		hint += "Then try:\n  " + kit.OneLine(example) + "\n"
	}
	if expires != 0 {
		hint += "The credential expires at " + kit.TimeText(expires) + ".\n"
	}
	return hint
}

// clientEnvironment returns all files and variables that go with a credential.
func clientEnvironment(
	s *kit.Session, c *types.Cluster, k *types.ClusterKind, credential *types.ClusterCredential, emergency BreakGlass,
) (types.ClientEnvironment, error) {
	if k.Has(types.FeatureKubeconfig) {
		content, err := kubeconfigFor(s, c, credential, emergency)
		return types.ClientEnvironment{
			Files:     map[string]string{"kubeconfig": string(content)},
			Variables: []types.ClientVariable{{Name: "KUBECONFIG", Value: types.ClientDir + string(filepath.Separator) + "kubeconfig"}},
		}, err
	}
	env := environmentOf(c, credential)
	if err := CheckEnvironment(env); err != nil {
		return env, kit.WithAction(fmt.Errorf("the client settings of type %s are refused: %w", c.Type, err),
			`ask an operator to correct "access" in the type's kind.yaml`)
	}
	return env, nil
}

// environmentOf returns a credential's environment, with the credential's own files added.
func environmentOf(c *types.Cluster, credential *types.ClusterCredential) types.ClientEnvironment {
	env := types.ClientEnvironment{Variables: dockerVariables(c.Endpoint, types.ClientDir)} // all that earlier servers had
	if credential.Environment != nil {
		env = *credential.Environment
	}
	files := map[string]string{"ca.pem": credential.CA}
	if credential.Certificate != "" {
		files["cert.pem"], files["key.pem"] = credential.Certificate, credential.Key
	}
	maps.Copy(files, env.Files)
	env.Files = files
	return env
}

// CheckEnvironment keeps a type from reaching beyond its own client on the user's machine.
func CheckEnvironment(env types.ClientEnvironment) error {
	var errs []error
	for _, name := range fileNames(env) {
		errs = append(errs, workstation.CheckFileName(name))
	}
	for _, v := range env.Variables {
		errs = append(errs, workstation.CheckVariable(v.Name))
	}
	if env.Login != nil {
		errs = append(errs, workstation.CheckVariable(env.Login.Variable))
	}
	return errors.Join(errs...)
}

func fileNames(env types.ClientEnvironment) []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(env.Files)), maps.Keys(env.BinaryFiles))
	slices.Sort(names)

	return names
}

// installEnvironment logs in if necessary, writes the files into dir, and returns the variables.
func installEnvironment(ctx context.Context, env types.ClientEnvironment, credential *types.ClusterCredential, dir string) ([]types.ClientVariable, error) {
	var variables []types.ClientVariable
	for _, v := range env.Variables {
		variables = append(variables, types.ClientVariable{Name: v.Name, Value: strings.ReplaceAll(v.Value, types.ClientDir, dir)})
	}
	if env.Login != nil {
		token, err := logInToCluster(ctx, *env.Login, credential)
		if err != nil {
			return nil, err
		}
		variables = append(variables, types.ClientVariable{Name: env.Login.Variable, Value: token})
	}
	for name, content := range env.Files {
		// Most formats take a backslash for an escape, and Windows accepts slashes.
		content = strings.ReplaceAll(content, types.ClientDir, filepath.ToSlash(dir))
		if err := privatefile.Write(filepath.Join(dir, name), []byte(content)); err != nil {
			return nil, err
		}
	}
	return variables, writeBinaryFiles(env, dir)
}

func writeBinaryFiles(env types.ClientEnvironment, dir string) error {
	for name, encoded := range env.BinaryFiles {
		content, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return fmt.Errorf("decode the file %s: %w", name, err)
		}

		if err := privatefile.Write(filepath.Join(dir, name), content); err != nil {
			return err
		}
	}
	return nil
}

// export prints the commands that put variables into a shell's environment, or nothing after an error.
func export(w io.Writer, shell workstation.Shell, variables []types.ClientVariable) error {
	var lines strings.Builder
	for _, v := range variables {
		line, err := shell.Export(v.Name, v.Value)
		if err != nil {
			return err
		}
		lines.WriteString(line + "\n")
	}
	_, err := io.WriteString(w, lines.String())
	return err
}

// shellNamed returns the shell that --shell names, or else the one that runs this program.
func shellNamed(s *kit.Session, name string) (workstation.Shell, error) {
	if name == "" {
		return kit.ThisMachine(s.Env.Getenv).Shell(kit.ParentProgram()), nil
	}
	shell, known := workstation.ShellNamed(name)
	if !known {
		return "", kit.Usagef("--shell must be one of %s (was %q)", strings.Join(workstation.Shells, ", "), name)
	}
	return shell, nil
}
