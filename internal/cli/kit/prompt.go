package kit

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/term"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/model"
)

// Prompter asks the user for missing values, secrets and confirmations.
type Prompter struct {
	in          io.Reader
	Out         io.Writer
	Interactive bool // questions are allowed
	AssumeYes   bool // --yes
	// structured is set if only the format of the output keeps questions from being allowed.
	structured bool
	// stdout tells whether a person reads that output.
	stdout io.Writer

	answerTimeout time.Duration // pipedAnswerTimeout, shorter in tests
	stdinClosed   bool          // standard input has no more answers
	mark          []byte        // the byte order mark of standard input, if that is in UTF-16
}

// Question asks for the value of a flag that was not given.
type Question struct {
	Flag   string // without the dashes
	Prompt string
	Value  *string
	// Fallback is used if there is no answer.
	Fallback string
	// Optional questions may be answered with an empty line.
	Optional bool
	// Missing replaces the error that says that the flag is required.
	Missing string
}

// Ask asks for the values that are still empty. If nobody can answer, a required
// value is an error that names its flag.
func (p *Prompter) Ask(questions ...Question) error {
	for _, q := range questions {
		for *q.Value == "" {
			required := q.Fallback == "" && !q.Optional
			answer, err := "", ErrNoAnswer
			if p.Interactive {
				answer, err = p.ReadLine(q.Text())
			}
			switch {
			case err != nil && !errors.Is(err, ErrNoAnswer):
				return err
			case err != nil && required:
				return Usagef("%s", cmp.Or(q.Missing, "--"+q.Flag+" is required"))
			case answer == "":
				answer = q.Fallback
			}
			*q.Value = answer
			if !required {
				break
			}
		}
	}
	return nil
}

func (q Question) Text() string {
	switch {
	case q.Fallback != "":
		return fmt.Sprintf("%s (default %s): ", q.Prompt, q.Fallback)
	case q.Optional:
		return q.Prompt + " (optional): "
	default:
		return q.Prompt + ": "
	}
}

// piped reports whether standard input is a pipe or a file.
func (p *Prompter) piped() bool {
	f, isFile := p.in.(*os.File)
	return isFile && !term.IsTerminal(int(f.Fd()))
}

// Attended reports whether a person answers. A script cannot answer questions that depend on
// what the server finds.
func (p *Prompter) Attended() bool { return p.Interactive && !p.piped() }

// Choose offers the values of a setting, and returns "" if the user picks none.
func (p *Prompter) Choose(c types.HostChoice) (string, error) {
	if len(c.Values) == 0 {
		return "", nil
	}
	fmt.Fprintf(p.Out, "%s: %s\n", c.Key, c.Help)
	p.ListValues(c.Values)
	q := Question{Prompt: "Number or name", Optional: !c.Required}
	if c.List {
		q.Prompt = "Numbers or names, comma separated"
	}
	if c.Required && len(c.Values) == 1 {
		q.Fallback = "1"
	}
	for {
		answer, err := p.ReadLine(q.Text())
		if answer = cmp.Or(answer, q.Fallback); errors.Is(err, ErrNoAnswer) || err == nil && answer == "" && q.Optional {
			return "", nil
		} else if err != nil {
			return "", err
		}
		if value := PickValues(c, answer); value != "" {
			return value, nil
		}
		p.RefuseChoice(answer, c.Values)
	}
}

// Pick offers some values, of which the first is the default.
func (p *Prompter) Pick(heading string, values []string) (string, error) {
	fmt.Fprintln(p.Out, heading)
	p.ListValues(values)
	for {
		answer, err := p.ReadLine(Question{Prompt: "Number", Fallback: "1"}.Text())
		if err != nil {
			return "", err
		}
		if value := PickValues(types.HostChoice{Values: values}, cmp.Or(answer, "1")); value != "" {
			return value, nil
		}
		p.RefuseChoice(answer, values)
	}
}

func (p *Prompter) RefuseChoice(answer string, values []string) {
	fmt.Fprintf(p.Out, "%q is not in the list. Type a name from it, or a number from 1 to %d.\n", model.Clip(answer), len(values))
}

func (p *Prompter) ListValues(values []string) {
	for i, value := range values {
		fmt.Fprintf(p.Out, "  %d) %s\n", i+1, OneLine(value))
	}
}

// PickValues returns the values that an answer names, or "" if it names one that is not offered.
func PickValues(c types.HostChoice, answer string) string {
	picked := []string{answer}
	if c.List {
		picked = SplitList(answer)
	}
	for i, word := range picked {
		if n, err := input.Count(word); err == nil && n >= 1 && n <= int64(len(c.Values)) {
			picked[i] = c.Values[n-1]
		} else if value := input.Find(c.Values, word, strings.Clone); value != nil {
			picked[i] = *value
		} else {
			return ""
		}
	}
	return strings.Join(picked, ";")
}

// YesNo asks until the answer is y, yes, n or no.
func (p *Prompter) YesNo(prompt, again string) (bool, error) {
	for {
		answer, err := p.ReadLine(prompt)
		if err != nil {
			return false, err
		}
		switch strings.ToLower(answer) {
		case "y", "yes":
			return true, nil
		case "n", "no":
			return false, nil
		}
		prompt = again
	}
}

var ErrNoAnswer = errors.New("there is no answer on standard input")

// pipedAnswerTimeout is how long a script may take to write an answer. Without it,
// a command would hang if its standard input is a pipe that nobody writes to.
const pipedAnswerTimeout = 5 * time.Second

// ReadLine asks a question and returns the answer. Without a terminal it does not
// ask, but it accepts an answer that a script has piped in.
func (p *Prompter) ReadLine(prompt string) (string, error) {
	return p.readLineUntil(prompt, time.After(p.answerTimeout))
}

// readLineUntil is like ReadLine. The timeout applies only to piped input, and may be nil.
func (p *Prompter) readLineUntil(prompt string, timeout <-chan time.Time) (string, error) {
	if p.stdinClosed {
		return "", ErrNoAnswer
	}
	if !p.piped() {
		fmt.Fprint(p.Out, prompt)
		answer, err := p.scanLine()
		if errors.Is(err, ErrNoAnswer) {
			fmt.Fprintln(p.Out) // the user ended the input instead of the line
		}
		return answer, err
	}
	type result struct {
		answer string
		err    error
	}
	piped := make(chan result, 1)
	go func() {
		answer, err := p.scanLine()
		piped <- result{answer, err}
	}()
	select {
	case r := <-piped:
		return r.answer, r.err
	case <-timeout:
		fmt.Fprintf(p.Out, "No input after %s; using the defaults.\n", p.answerTimeout)
		p.stdinClosed = true // the goroutine is still reading
		return "", ErrNoAnswer
	}
}

// scanLine reads a line from standard input. It reads byte by byte and leaves the
// rest for the next reader.
func (p *Prompter) scanLine() (string, error) {
	line := slices.Clone(p.mark)
	var b [1]byte
	for !p.isComplete(line) {
		n, err := p.in.Read(b[:])
		if line = append(line, b[:n]...); len(line) > 64<<10 {
			return "", errors.New("the answer is longer than 64 KiB")
		}
		if _, isMark := utf16Newlines[string(line)]; isMark {
			p.mark = slices.Clone(line)
		}
		switch {
		case n == 1 || err == nil:
		case errors.Is(err, io.EOF):
			answer, err := decodeAnswer(line)
			if err == nil && answer == "" {
				err = ErrNoAnswer
			}
			return answer, err
		default:
			return "", fmt.Errorf("read the answer: %w", err)
		}
	}
	return decodeAnswer(line)
}

// utf16Newlines has the end of a line for each byte order mark.
var utf16Newlines = map[string]string{"\xff\xfe": "\n\x00", "\xfe\xff": "\x00\n"}

func (p *Prompter) isComplete(line []byte) bool {
	newline := cmp.Or(utf16Newlines[string(p.mark)], "\n")
	return len(line)%len(newline) == 0 && bytes.HasSuffix(line, []byte(newline))
}

func decodeAnswer(line []byte) (string, error) {
	answer, err := input.Secret(line)
	if err != nil {
		return "", errors.New("the answer is not in UTF-8; set the terminal or the pipe to that encoding")
	}
	return answer, nil
}

// ReadSecret reads a secret from a file, or asks for it without echo.
func (p *Prompter) ReadSecret(file, fileFlag, prompt string) (string, error) {
	if file != "" {
		b, err := userfile.Read(file, userfile.Small)
		if err != nil {
			return "", fmt.Errorf("--%s: %w", fileFlag, err)
		}
		secret, err := input.Secret(b)
		if err != nil {
			return "", fmt.Errorf("--%s: %s: %w", fileFlag, file, err)
		}
		if secret == "" {
			return "", fmt.Errorf("--%s: %s is empty", fileFlag, file)
		}
		return secret, nil
	}
	if f, isFile := p.in.(*os.File); p.Interactive && isFile && term.IsTerminal(int(f.Fd())) {
		return p.readHidden(f, prompt)
	}
	secret, err := "", ErrNoAnswer
	if p.Interactive {
		// No timeout: a password manager at the other end of a pipe may wait to be unlocked.
		secret, err = p.readLineUntil(prompt+": ", nil)
	}
	if errors.Is(err, ErrNoAnswer) {
		return "", Usagef("--%s is required", fileFlag)
	}
	return secret, err
}

// readHidden reads a line from a terminal without echo. It restores the terminal
// even if the user interrupts the question.
func (p *Prompter) readHidden(terminal *os.File, prompt string) (string, error) {
	fd := int(terminal.Fd())
	before, err := term.GetState(fd)
	if err != nil {
		return "", fmt.Errorf("read the state of the terminal: %w", err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	disarm := context.AfterFunc(ctx, func() {
		_ = term.Restore(fd, before)
		os.Exit(ExitError) // the read below cannot be interrupted
	})
	defer disarm()
	fmt.Fprint(p.Out, prompt+": ")
	b, err := term.ReadPassword(fd)
	fmt.Fprintln(p.Out)
	if err != nil {
		return "", fmt.Errorf("read the answer: %w", err)
	}
	return decodeAnswer(b)
}
